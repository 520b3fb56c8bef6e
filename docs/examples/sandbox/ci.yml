# A GitHub Actions workflow. PORTCULLIS_WHEEL_URL is where you keep portcullis_exchange-*.whl, from `scripts/package`.
name: trading client
on: [push, pull_request]
jobs:
  test:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.12"
      - name: Install portcullis
        run: pip install pytest "$URL"
        env:
          URL: ${{ vars.PORTCULLIS_WHEEL_URL }}
      - name: Test
        run: python3 -m pytest --junit-xml tests.xml
      - name: Certify
        run: portcullis certify --junit certify.xml -- python3 fix_client.py
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: results
          path: "*.xml"
