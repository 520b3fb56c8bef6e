"""What temporary hosts and those of partitions cost, from AWS's price list."""

import json

from .cli import Aws, AwsFailure, say

ESTIMATES = {"c7i-flex.large": 0.0848, "t4g.small": 0.0168, "c7i.large": 0.0893, "c7g.large": 0.0725}
"""Dollars an hour in us-east-1 in 2025, for callers who cannot read the price list."""
ADDRESS_AND_VOLUME = 0.005 + 20 * 0.08 / 730
"""A public IPv4 address and 20 GB of gp3, likewise."""


def announce(aws: Aws, kind: str, count: int, hours: float) -> None:
    price, source = listed(aws, kind), "AWS's price list"
    if price is None:
        price, source = ESTIMATES.get(kind), "an estimate for us-east-1"
    if price is None:
        say(f"warning: the price of {count} × {kind} for {hours:g} hours is unknown: see AWS's Pricing Calculator")
        return
    hourly = count * (price + ADDRESS_AND_VOLUME)
    say(f"{count} × {kind}: about ${hourly:.2f} an hour, ${hourly * hours:.2f} for {hours:g} hours ({source})")


def announce_partitions(aws: Aws, kind: str, count: int) -> None:
    what = f"{count} partitions have {3 * count} × {kind}"
    if (price := listed(aws, kind)) is None:
        say(f"warning: {what}, whose price is unknown: see Costs in docs/aws.md")
    else:
        say(f"{what}: about ${3 * count * price * 730:.0f} a month, without volumes and load balancers")


def listed(aws: Aws, kind: str) -> float | None:
    """Dollars an hour for On-Demand Linux."""
    wanted = {"instanceType": kind, "regionCode": aws.region, "operatingSystem": "Linux", "tenancy": "Shared"}
    wanted |= {"preInstalledSw": "NA", "capacitystatus": "Used"}
    filters = [f"Type=TERM_MATCH,Field={field},Value={value}" for field, value in wanted.items()]
    command = ["pricing", "get-products", "--service-code", "AmazonEC2", "--filters", *filters]
    try:
        found = aws.at("us-east-1").json(*command)
    except AwsFailure as failure:
        say(f"warning: not checked: the price list: {failure}")
        return None
    terms = [term for text in found["PriceList"] for term in json.loads(text)["terms"].get("OnDemand", {}).values()]
    prices = [float(one["pricePerUnit"].get("USD", 0)) for term in terms for one in term["priceDimensions"].values()]
    return max(prices, default=0) or None
