# Adds Caddy with a certificate for TEA_HOST to compose.yaml: docs/containers.md.
x-behind: &behind
  environment:
    LIVETEA_HTTP_BEHIND_PROXY: "true"
    LIVETEA_HTTP_PUBLIC_URL: https://${TEA_HOST:?the DNS name of the chat}

services:
  tea-1: *behind
  tea-2: *behind
  tea-3: *behind
  caddy:
    image: docker.io/library/caddy:2
    restart: unless-stopped
    ports: ["80:80", "443:443"]
    volumes: ["caddy:/data"]
    configs: [{ source: site, target: /etc/caddy/Caddyfile }]

configs:
  site:
    content: |
      ${TEA_HOST} {
        header Strict-Transport-Security "max-age=31536000"
        @inside path /status /metrics /api/events /api/cluster/*
        respond @inside 403
        # Nodes that do not exist yet fail the health check.
        reverse_proxy tea-1:4000 tea-2:4000 tea-3:4000 {
          lb_policy least_conn
          lb_try_duration 3s
          health_uri /-/sign-in
          health_interval 1s
        }
      }

volumes:
  caddy:
