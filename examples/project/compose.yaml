services:
  valkey:
    image: valkey/valkey:8
    command: valkey-server --appendonly yes --maxmemory 256mb --maxmemory-policy noeviction
    ports: ["127.0.0.1:6379:6379"] # It has no password, so only this machine may connect.
    volumes: ["jobs:/data"]
volumes:
  jobs:
