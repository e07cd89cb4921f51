# A KvStore node, and the kv command, in one image. From the project's root: docker build -f docker/Dockerfile -t kvstore .
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build

# Has no effect: whoever still gives it is told so.
ARG ACTOR_RUNTIME=

WORKDIR /source
COPY . .
RUN docker/publish /app ${ACTOR_RUNTIME}

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /app /app
COPY docker/node.conf /etc/kv/node.conf
COPY docker/entrypoint /usr/local/bin/kv-node
COPY docker/probe /usr/local/bin/kv-probe
COPY docker/certificates /usr/local/bin/kv-certificates
RUN ln -s /app/KvStore.Cli /usr/local/bin/kv && install -d -o 1654 -g 1654 /data /authority /tls /tls/n1 /tls/n2 /tls/n3 /tls/n4 /tls/n5 /tls/n6

# Nobody's: the image's unprivileged user. A volume at /data belongs to it from the start.
USER 1654:1654
VOLUME /data

# Remoting, Redis, HTTP, the operators' console.
EXPOSE 4053 6379 8080 9110
ENTRYPOINT ["kv-node"]
