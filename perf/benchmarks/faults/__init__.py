"""How long each kind of client pauses when one machine of a whole deployment fails.

rows.py         the faults
trial.py        runs one row on a new deployment
testbed.py      injects the faults, and repairs them
namespaces.py   a network namespace for each machine, and faults of its link
disk.py         a file system that can be frozen
throttle.py     limits the writes of a process to a file system
followed.py     finds the host whose log a consumer reads
clients.py      runs the clients of the next three files
fix_client.py   FIX orders
rest_client.py  REST requests
watchers.py     the feed's order books and the records
pauses.py       the definitions of a pause, of slow orders and of recovery
report.py       the table
requirements.py root and packages
"""
