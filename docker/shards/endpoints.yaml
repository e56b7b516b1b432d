# SPDX-License-Identifier: Apache-2.0
# The shards that Thanos Query reads. Each address leads to the running nodes of one cluster.
endpoints:
  - &shard
    address: shard-a:10901
    # Without this, Thanos forgets a shard that is down, and omits its series silently.
    strict: true
    # Only a group can have the retries below, which hide the failure of one node.
    group: true
    service_config: >-
      {"methodConfig": [{"name": [{}], "retryPolicy": {
        "maxAttempts": 5, "initialBackoff": "0.5s", "maxBackoff": "3s", "backoffMultiplier": 2,
        "retryableStatusCodes": ["UNAVAILABLE"]}}]}
  - <<: *shard
    address: shard-b:10901
