# A GitHub Actions workflow. PORTCULLIS_IMAGE is the image of `scripts/image`, in a registry of yours.
# A job that has its own `container` uses the host name `sandbox` instead of `localhost`.
# Where a service cannot have a `command`, start it in a step:
#   docker run --detach --publish 127.0.0.1:9000-9004:9000-9004 --env PORTCULLIS_SANDBOX_TOKEN=ci-sandbox-token \
#       "$PORTCULLIS_IMAGE" sandbox --listen 0.0.0.0 --port 9000
name: trading client
on: [push, pull_request]
jobs:
  test:
    runs-on: ubuntu-24.04
    services:
      sandbox:
        image: ${{ vars.PORTCULLIS_IMAGE }}
        command: sandbox --listen 0.0.0.0 --port 9000
        env: { PORTCULLIS_SANDBOX_TOKEN: ci-sandbox-token }
        ports: ["9000-9004:9000-9004"]
    steps:
      - name: Wait for the sandbox
        run: 'curl -fsS --retry 10 --retry-all-errors -H "Authorization: Bearer ci-sandbox-token" http://localhost:9004/status'
      # Your tests follow. They share this sandbox, so run the control `reset` between them.
