"""`benchmark interfaces`: the CPU time of every interface that users call, at two sizes and in two builds.

row.py            a row, and a group of rows that share their servers
build.py          the programs and libraries of a build
catalog.py        all groups, and the choice of --only
comparison.py     runs the rows in shuffled rounds
meter.py          CPU time, wake-ups and written bytes
report.py         the table and the JSON file

exchange.py       a venue with pairs, accounts and orders, and its services
routes.py         how a route of the web gateway becomes a row
rest.py           the routes of the REST API, and the gateway's other paths
admin_api.py      the routes of the admin API
coverage.py       finds the routes of the OpenAPI documents that have no row
bodies.py         compares the responses of two builds
streams.py        the WebSocket API and streams
operate.py        the commands of `operate`
fix.py            FIX queries
clients.py        the client libraries; python_client.py is the program for Python
idle.py           servers without clients

log.py            a venue with a log of the realistic flow; the journal tools, the web gateway and the stores
"""
