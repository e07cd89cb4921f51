# Five nodes on a dedicated network, with mutual TLS between nodes, and TLS and a password on the client ports.
# Run from this directory, with Docker or Podman:
#   KV_PASSWORD=... docker compose up --build --wait
# See docs/operations/containers.md.
name: kvstore

x-container: &container
  image: kvstore
  # The service "certificates" builds the image. Without this line, Compose first tries to pull it from a public registry.
  pull_policy: never
  # A node exits with 0 when its host shuts down, so "on-failure" would not start it again.
  restart: unless-stopped
  # A node sizes itself by this limit. Without one, each would take a quarter of the host's memory.
  mem_limit: ${KV_MEMORY:-1g}
  stop_grace_period: 30s

x-node: &node
  <<: *container
  # Opens the console to its published port. Clients outside the container need TLS, and all need the password.
  command: [--set, petabridge.cmd.host=0.0.0.0]
  # "up --wait" and "condition: service_healthy" wait for this check. Its failures do not count during the start period.
  healthcheck: { test: [CMD, kv-probe, ready], interval: 5s, timeout: 10s, retries: 6, start_period: 10m }
  depends_on:
    certificates: { condition: service_completed_successfully }

x-environment: &environment
  # A new cluster forms only when all five answer and are empty. The nodes differ only in their addresses.
  CLUSTER_SEEDS: n1:4053,n2:4053,n3:4053,n4:4053,n5:4053
  KV_STORE__CLUSTER__INITIAL_NODES: 5
  KV_STORE__CLUSTER__MEMBERSHIP: automatic
  KV_STORE__LISTENERS__RESP__PASSWORD: ${KV_PASSWORD:?choose a password for the client ports}
  KV_STORE__LISTENERS__HTTP__PASSWORD: ${KV_PASSWORD:?choose a password for the client ports}
  # Used by kv inside the container.
  KV_CONSOLE_PASSWORD: ${KV_PASSWORD:?choose a password for the client ports}
  KV_PASSWORD: ${KV_PASSWORD:?choose a password for the client ports}
  KV_CA: /tls/ca.pem

services:
  # Creates any missing certificates and exits. Only this service mounts the CA's key.
  certificates:
    image: kvstore
    pull_policy: never
    build: { context: .., dockerfile: docker/Dockerfile }
    entrypoint: [kv-certificates, n1, n2, n3, n4, n5]
    volumes: [authority:/authority, "tls-n1:/tls/n1", "tls-n2:/tls/n2", "tls-n3:/tls/n3", "tls-n4:/tls/n4", "tls-n5:/tls/n5"]

  n1:
    <<: *node
    environment: { <<: *environment, AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME: n1, KV_NODE: "https://n1:8080",
      KV_STORE__LISTENERS__RESP__PUBLIC_ADDRESS: "127.0.0.1:6379", KV_STORE__LISTENERS__HTTP__PUBLIC_ADDRESS: "127.0.0.1:8080",
      KV_STORE__LISTENERS__REMOTING__PUBLIC_ADDRESS: "127.0.0.1:4053" }
    ports: ["127.0.0.1:6379:6379", "127.0.0.1:8080:8080", "127.0.0.1:4053:4053", "127.0.0.1:9110:9110"]
    volumes: [data-n1:/data, "tls-n1:/tls:ro"]

  n2:
    <<: *node
    environment: { <<: *environment, AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME: n2, KV_NODE: "https://n2:8080",
      KV_STORE__LISTENERS__RESP__PUBLIC_ADDRESS: "127.0.0.1:6380", KV_STORE__LISTENERS__HTTP__PUBLIC_ADDRESS: "127.0.0.1:8081",
      KV_STORE__LISTENERS__REMOTING__PUBLIC_ADDRESS: "127.0.0.1:4054" }
    ports: ["127.0.0.1:6380:6379", "127.0.0.1:8081:8080", "127.0.0.1:4054:4053", "127.0.0.1:9111:9110"]
    volumes: [data-n2:/data, "tls-n2:/tls:ro"]

  n3:
    <<: *node
    environment: { <<: *environment, AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME: n3, KV_NODE: "https://n3:8080",
      KV_STORE__LISTENERS__RESP__PUBLIC_ADDRESS: "127.0.0.1:6381", KV_STORE__LISTENERS__HTTP__PUBLIC_ADDRESS: "127.0.0.1:8082",
      KV_STORE__LISTENERS__REMOTING__PUBLIC_ADDRESS: "127.0.0.1:4055" }
    ports: ["127.0.0.1:6381:6379", "127.0.0.1:8082:8080", "127.0.0.1:4055:4053", "127.0.0.1:9112:9110"]
    volumes: [data-n3:/data, "tls-n3:/tls:ro"]

  n4:
    <<: *node
    environment: { <<: *environment, AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME: n4, KV_NODE: "https://n4:8080",
      KV_STORE__LISTENERS__RESP__PUBLIC_ADDRESS: "127.0.0.1:6382", KV_STORE__LISTENERS__HTTP__PUBLIC_ADDRESS: "127.0.0.1:8083",
      KV_STORE__LISTENERS__REMOTING__PUBLIC_ADDRESS: "127.0.0.1:4056" }
    ports: ["127.0.0.1:6382:6379", "127.0.0.1:8083:8080", "127.0.0.1:4056:4053", "127.0.0.1:9113:9110"]
    volumes: [data-n4:/data, "tls-n4:/tls:ro"]

  n5:
    <<: *node
    environment: { <<: *environment, AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME: n5, KV_NODE: "https://n5:8080",
      KV_STORE__LISTENERS__RESP__PUBLIC_ADDRESS: "127.0.0.1:6383", KV_STORE__LISTENERS__HTTP__PUBLIC_ADDRESS: "127.0.0.1:8084",
      KV_STORE__LISTENERS__REMOTING__PUBLIC_ADDRESS: "127.0.0.1:4057" }
    ports: ["127.0.0.1:6383:6379", "127.0.0.1:8084:8080", "127.0.0.1:4057:4053", "127.0.0.1:9114:9110"]
    volumes: [data-n5:/data, "tls-n5:/tls:ro"]

  # The continuous backup, into a volume or to KV_BACKUP=s3://BUCKET/PREFIX. It starts only with --profile backup.
  backup:
    <<: *container
    profiles: [backup]
    depends_on: { n1: { condition: service_healthy } }
    entrypoint: [kv, backup, "${KV_BACKUP:-/backups}", --follow, --keep, 7d]
    environment: ["KV_NODE=https://n1:8080", KV_PASSWORD, KV_CA=/tls/ca.pem,
      AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_ENDPOINT_URL_S3]
    volumes: [backups:/backups, "tls-n1:/tls:ro"]

volumes: { backups: , authority: , tls-n1: , data-n1: , tls-n2: , data-n2: , tls-n3: , data-n3: , tls-n4: , data-n4: , tls-n5: , data-n5: }
