"""The package's units under systemd, with their hardening. scripts/tools/test-package tests the package itself."""

import re

from scenarios.tuning import DEFAULT_AFFINITY, ISOLATED_CPU, changes, undone_afterwards
from scripts.rig.failure import require
from testbed.fix import trade
from testbed.guest import Guest
from testbed.venue import CONFIG, SLACK, configure

# The drop-ins lengthen timeouts for emulation, and add --cores as an operator would.
INSTALL = f"""
    [ ! -e /usr/bin/portcullis ] || exit 0
    cp -r /opt/packaging/files/* /
    ln -s /opt/bin/portcullis /usr/bin/portcullis
    ln -s /opt/bin/tune-host /usr/sbin/portcullis-tune-host
    install -d --mode=700 /etc/portcullis/keys
    cd /usr/lib/systemd/system
    sed --file=/opt/packaging/partition-unit.sed portcullis.service >portcullis@.service
    mkdir portcullis{{,@,-tune-host}}.service.d
    printf '[Service]\\nWatchdogSec=300\\nEnvironment={SLACK}\\n' | tee portcullis{{,@}}.service.d/test.conf
    start="$(grep ^ExecStart= portcullis-tune-host.service) --cores {ISOLATED_CPU}"
    printf '[Service]\\nExecStart=\\n%s\\n' "$start" >portcullis-tune-host.service.d/test.conf
    sh /opt/packaging/debian/postinst configure"""


def venue(guest: Guest, units: list[str]) -> str:
    """One unit for each partition."""
    guest.check(INSTALL)
    configure(guest, partitions=len(units), data=f"/var/lib/portcullis/{len(units)}")
    guest.check("chown -R portcullis: /var/lib/portcullis")
    try:
        for unit in units:
            guest.check(f"systemctl start {unit}")
        trade(5)
        guest.check(f"systemctl restart {units[-1]}")
        trade(5)
    finally:
        guest.check(f"systemctl stop {' '.join(units)}; journalctl --sync")
    for unit in units:
        log = guest.check(f"journalctl --output=cat --unit={unit}")
        require(re.search(r"transport +uring", log), f"{unit} did not get io_uring")
        require("Deactivated successfully" in log and "Failed with result" not in log, f"{unit} has failed")
    return f"{' and '.join(units)} traded on io_uring before and after a restart, and stopped gracefully"


def feed_routes(guest: Guest) -> str:
    """With a drop-in like that of AWS hosts, which an upgrade adds while the unit is active."""
    guest.check(INSTALL)
    configure(guest, partitions=2)
    unit = "portcullis-tune-host"
    drop_in = f"/run/systemd/system/{unit}.service.d/with-routes.conf"
    command = f"/usr/sbin/{unit} --apply --feed-routes {CONFIG}"
    guest.check(f"systemctl start {unit}")
    guest.write(drop_in, f"[Service]\nExecStart=-{command}\nExecReload={command}\n")
    try:
        guest.check("systemctl daemon-reload")
        for verb, expected in [("reload", 6), ("restart", 6), ("stop", 0)]:
            routes = guest.check(f"systemctl {verb} {unit}; ip route show root 224.0.0.0/4").splitlines()
            require(len(routes) == expected, f"{len(routes)} routes after a {verb}")
    finally:
        guest.check(f"systemctl stop {unit}; rm {drop_in}; systemctl daemon-reload")
    return "two partitions have 6 routes after a reload and a restart, and none after a stop"


def tune_host(guest: Guest) -> str:
    guest.check(INSTALL)
    unit = "portcullis-tune-host"
    with undone_afterwards(guest) as original:
        guest.check(f"systemctl start {unit}")
        tuned = changes(guest, original)
        require(DEFAULT_AFFINITY in tuned, f"the unit changed only {tuned}")
        guest.check(f"systemctl restart {unit}")
        require(changes(guest, original) == tuned, "the host is not tuned after a restart")
        guest.check(f"systemctl stop {unit}")
        require(not changes(guest, original), "the host is still tuned after a stop")
        guest.check(f"systemctl start {unit}; tune-host --undo; systemctl stop {unit}")
        require("Failed with result" not in guest.check(f"journalctl --output=cat --unit={unit}"), "the unit failed")
    return f"{len(tuned)} settings changed after a start and a restart, and none after a stop"
