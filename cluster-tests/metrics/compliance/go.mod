// SPDX-License-Identifier: Apache-2.0

module tidemark/compliance

go 1.26.0

require (
	github.com/golang/snappy v1.0.0
	github.com/prometheus/client_golang v1.25.0
	github.com/prometheus/common v0.72.2-0.20261027144952-e257672f3db6
	github.com/prometheus/compliance v0.0.0-20261029144141-6ae8d35df52c
	google.golang.org/protobuf v1.36.12
)

require (
	github.com/google/go-cmp v0.7.0 // indirect
	github.com/hashicorp/go-uuid v1.0.3 // indirect
	github.com/json-iterator/go v1.1.12 // indirect
	github.com/modern-go/concurrent v0.0.0-20180306012644-bacd9c7ef1dd // indirect
	github.com/modern-go/reflect2 v1.0.3-0.20250322232337-35a7c28c31ee // indirect
	github.com/munnerz/goautoneg v0.0.0-20191010083416-a7dc8b61c822 // indirect
	github.com/pandatix/go-abnf v0.5.1 // indirect
	github.com/prometheus/client_model v0.6.3 // indirect
	gopkg.in/yaml.v2 v2.4.0 // indirect
)
