// SPDX-License-Identifier: Apache-2.0

// The PromQL compliance suite, with Prometheus as the reference. promql_compliance.py runs it, and
// sets PROMETHEUS to the program and TIDEMARK to the address of a database.
package compliance

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/golang/snappy"
	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"github.com/prometheus/compliance"
	"github.com/prometheus/compliance/promql"
	"google.golang.org/protobuf/encoding/protowire"
)

const scraping = `
scrape_configs:
  - job_name: %s
    scrape_interval: %s
    honor_labels: true
    scrape_native_histograms: true
    static_configs: [{targets: ["%s"]}]
`

type reference struct{ folder string }

func (reference) Name() string { return "prometheus" }

func (r reference) Run(ctx context.Context, o promql.Options) error {
	path := filepath.Join(r.folder, "prometheus.yml")
	text := fmt.Sprintf(scraping, o.ScrapeTargetJobName, model.Duration(o.ScrapeInterval),
		o.ScrapeTargetHostPort)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return err
	}
	return promql.RunCommand(ctx, r.folder, nil, os.Getenv("PROMETHEUS"), "--config.file="+path,
		"--web.listen-address="+o.QueryHostPort, "--log.level=warn")
}

// A second Prometheus scrapes, and Tidemark answers the queries. The suite's samples are older than
// that Prometheus, which would therefore not send them. So they are copied from its remote read.
type tidemark struct{ folder, scraperAddress string }

func (tidemark) Name() string { return "tidemark" }

func post(address string, message []byte) ([]byte, error) {
	request, err := http.NewRequest("POST", address, bytes.NewReader(snappy.Encode(nil, message)))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/x-protobuf")
	request.Header.Set("Content-Encoding", "snappy")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		return nil, fmt.Errorf("%s: %s: %s", address, response.Status, body)
	}
	return body, err
}

func field(number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
}

func copySamples(ctx context.Context, from, to, job string) error {
	client, err := api.NewClient(api.Config{Address: from})
	if err != nil {
		return err
	}
	// The scrape after the last one is empty.
	for ctx.Err() == nil {
		value, _, _, _ := v1.NewAPI(client).Query(ctx, "scrape_samples_scraped == 0", time.Now())
		if vector, _ := value.(model.Vector); len(vector) > 0 {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	query := protowire.AppendVarint(protowire.AppendTag(nil, 2, protowire.VarintType),
		uint64(time.Now().UnixMilli()))
	query = append(query, field(3, append(field(2, []byte("job")), field(3, []byte(job))...))...)
	packed, err := post(from+"/api/v1/read", field(1, query))
	if err != nil {
		return err
	}
	response, err := snappy.Decode(nil, packed)
	if err != nil {
		return err
	}
	// The result of a query has the encoding of a write request.
	result, _ := protowire.ConsumeBytes(response[1:])
	_, err = post(to+"/api/v1/write", result)
	return err
}

func (t tidemark) Run(ctx context.Context, o promql.Options) error {
	database, err := url.Parse(os.Getenv("TIDEMARK"))
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", o.QueryHostPort)
	if err != nil {
		return err
	}
	defer listener.Close()
	// The first query comes after the last scrape has begun.
	load := sync.OnceValue(func() error {
		return copySamples(ctx, "http://"+t.scraperAddress, database.String(), o.ScrapeTargetJobName)
	})
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(database) }}
	go http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := load(); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			fmt.Println(err)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	scraper := o
	scraper.QueryHostPort = t.scraperAddress
	return reference{t.folder}.Run(ctx, scraper)
}

func TestCompliance(t *testing.T) {
	// A scrape that takes longer than its interval is lost, and a busy machine is slow.
	promql.RunTests(t, reference{folder: t.TempDir()},
		tidemark{t.TempDir(), compliance.FreeLocalHostPort(t)}, promql.ComplianceTests(),
		promql.WithScrapeInterval(250*time.Millisecond))
}
