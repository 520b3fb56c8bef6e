"""Binance's own clients, unmodified: connectors.py HOST:PORT."""

from binance.spot import Spot as Connector
from binance_common.configuration import ConfigurationRestAPI
from binance_sdk_spot.spot import Spot as Sdk

from pointed import HTTP

old = Connector(api_key="CLIENT5", api_secret="client5", base_url=HTTP)
order = {"quantity": 0.1, "price": 40000}
assert old.new_order("BTCUSD", "BUY", "LIMIT", timeInForce="GTC", **order)["status"] == "NEW"
assert old.cancel_open_orders("BTCUSD")[0]["status"] == "CANCELED"
new = Sdk(config_rest_api=ConfigurationRestAPI(api_key="CLIENT5", api_secret="client5", base_path=HTTP)).rest_api
placed = new.new_order(symbol="BTCUSD", side="BUY", type="LIMIT", time_in_force="GTC", **order).data()
assert new.get_order(symbol="BTCUSD", order_id=placed.order_id).data().status == "NEW"
assert new.delete_order(symbol="BTCUSD", order_id=placed.order_id).data().status == "CANCELED"
assert new.get_account().data().balances[0].asset == "BTC"
print("binance-connector, binance-sdk-spot: good")
