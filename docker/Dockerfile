# An image with a KvStore node and kv. Build it from the repository root: docker build -f docker/Dockerfile -t kvstore .
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build

WORKDIR /source
COPY . .
RUN docker/publish /app

FROM mcr.microsoft.com/dotnet/aspnet:11.0

# The release workflow adds the labels that depend on the build: source, revision and created.
LABEL org.opencontainers.image.title="KvStore" \
      org.opencontainers.image.description="A replicated key-value store for Redis, DynamoDB, HTTP and Akka.NET clients" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="0.6.0"

COPY --from=build /app /app
COPY docker/node.conf docker/development.conf /etc/kv/
COPY docker/entrypoint /usr/local/bin/kv-node
COPY docker/probe /usr/local/bin/kv-probe
COPY docker/certificates /usr/local/bin/kv-certificates
RUN ln -s /app/KvStore.Cli /usr/local/bin/kv && install -d -o 1654 -g 1654 /data /backups /authority /tls /tls/n1 /tls/n2 /tls/n3 /tls/n4 /tls/n5 /tls/n6

# The base image's unprivileged user. It owns /data, so it also owns a new volume mounted there.
USER 1654:1654
VOLUME /data

# Remoting, Redis, DynamoDB, HTTP and the console.
EXPOSE 4053 6379 8000 8080 9110

# Failures do not count during the start period, in which a node may be receiving its data.
HEALTHCHECK --interval=5s --timeout=10s --retries=6 --start-period=10m CMD ["kv-probe", "container"]
ENTRYPOINT ["kv-node"]
