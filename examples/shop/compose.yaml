# A shop whose API puts each order in a queue, from which a worker stores it in the database.
services:
  web:
    build: { context: ., target: web, args: [NODE_IMAGE] }
    ports: [127.0.0.1::8080]
    volumes: [./nginx.conf:/etc/nginx/nginx.conf:ro]
    depends_on: [api]
    restart: always
  api:
    build: &app { context: ., target: app, args: [NODE_IMAGE] }
    command: python3 api.py
    deploy: { replicas: 2 }
    depends_on: &stores
      db: { condition: service_healthy }
      queue: { condition: service_started }
    restart: always
  worker:
    build: *app
    command: python3 worker.py
    depends_on: *stores
    restart: always
  queue:
    build: { context: ., target: queue, args: [NODE_IMAGE] }
    command: --appendonly yes --appendfsync always
    volumes: [jobs:/data]
    restart: always
  db:
    build: { context: ., target: db, args: [NODE_IMAGE] }
    healthcheck: { test: /usr/lib/postgresql/17/bin/pg_isready, interval: 2s, retries: 30 }
    volumes: [orders:/var/lib/postgresql]
    restart: always

volumes:
  jobs:
  orders:
