<?xml version="1.0" encoding="UTF-8"?>
<!-- Order entry in binary: what clients of the SBE port send and get (docs/wire/sbe.md). A FIXP 1.1 session (1-19),
     requests (20-39) and reports (40-79). FIX clients get the content of the reports as tag=value.
     A report's first field is its `head`. Where reports are stored, in the event ring and in outboxes, the
     EventHead (journal.xml) in front of the message says the same, and the message is stored without `head`.
     Version 1: quotes, busts, assets in InstrumentInfo. Version 2: accounts, all terms of an order in its status,
     if-touched orders. Version 3: order lists. Version 4: stops by quote, accounts told when they change, lowest
     prices. Version 5: the iceberg slice limit. Version 6: work limits. Version 7: disconnects by the operator.
     Version 8: wide amounts, long asset names, fees in the base asset. Version 9: balances by partition, the
     whole instrument description. Version 10: renames. Version 11: the protection as a cause, stops that rest.
     Earlier versions are kept in published/. -->
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="order_entry" id="1" version="11"
    semanticVersion="1.0" byteOrder="littleEndian" description="Order entry">
  <types>
    <composite name="messageHeader" description="In front of every message">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="groupSizeEncoding" description="In front of a group">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="numInGroup" primitiveType="uint16"/>
    </composite>
    <composite name="Decimal8" description="A price or a quantity: mantissa x 10^-8, exact">
      <type name="mantissa" primitiveType="int64"/>
      <type name="exponent" primitiveType="int8" presence="constant">-8</type>
    </composite>
    <composite name="Decimal8Null" description="A price or a quantity that may be absent">
      <type name="mantissa" primitiveType="int64" presence="optional" nullValue="-9223372036854775808"/>
      <type name="exponent" primitiveType="int8" presence="constant">-8</type>
    </composite>
    <type name="Symbol" primitiveType="char" length="16" description="Symbol (55), NUL padded"/>
    <type name="ClOrdId" primitiveType="char" length="36" description="ClOrdID (11), NUL padded"/>
    <type name="Asset" primitiveType="char" length="8" description="What balances are of, NUL padded"/>
    <type name="Account" primitiveType="char" length="16" description="Account (1), NUL padded"/>
    <type name="MsgType" primitiveType="char" length="8" description="MsgType (35), NUL padded"/>
    <composite name="WideDecimal8" description="An amount of 128 bits: (high x 2^64 + low) x 10^-8, exact">
      <type name="low" primitiveType="uint64"/>
      <type name="high" primitiveType="int64"/>
    </composite>
    <type name="AssetName" primitiveType="char" length="24" description="Full name of an asset, NUL padded"/>
    <type name="CompId" primitiveType="char" length="24" description="CompID of a client, NUL padded"/>
    <type name="Time" primitiveType="uint64" description="Nanoseconds since 1970-01-01 UTC"/>
    <type name="Signature" primitiveType="uint8" length="64" description="HMAC-SHA-256 (32 bytes, then zeros) or Ed25519 over the message up to here, its header included"/>
    <composite name="RequestHead" description="In front of every request">
      <type name="msgSeqNum" primitiveType="uint64" description="From 1, rising by one"/>
      <type name="sendingTime" primitiveType="uint64" description="When the client sent it, nanoseconds since 1970-01-01 UTC; 0: not said. Not checked"/>
    </composite>
    <composite name="ReportHead" description="In front of every report">
      <type name="msgSeqNum" primitiveType="uint64" description="From 1, rising by one"/>
      <type name="seq" primitiveType="uint64" description="Log sequence of what caused it; the feed has the same"/>
      <type name="time" primitiveType="uint64" description="Engine time, nanoseconds since 1970-01-01 UTC"/>
      <type name="received" primitiveType="uint64" description="When the gateway had the bytes that caused it; 0: no client did"/>
      <ref name="flags" type="EventFlags"/>
    </composite>
    <set name="EventFlags" encodingType="uint8">
      <choice name="Admin" description="Replaced by a gap fill when resent">0</choice>
      <choice name="PossResend" description="97=Y: the state of an order, told again">1</choice>
      <choice name="SingleStatus" description="FIX clients only: massStatusReqId is the OrdStatusReqID (790) of a request for one order">2</choice>
      <choice name="FeeInBase" description="The fee of this trade is in the base asset">3</choice>
    </set>
    <enum name="Boolean" encodingType="uint8">
      <validValue name="False">0</validValue>
      <validValue name="True">1</validValue>
    </enum>
    <enum name="NegotiateRejectReason" encodingType="uint8">
      <validValue name="Credentials" description="Unknown session or wrong signature">1</validValue>
      <validValue name="Timestamp" description="Off by more than the venue allows">2</validValue>
      <validValue name="VersionNotAbove" description="Not above the last one">3</validValue>
      <validValue name="AlreadyEstablished" description="On another connection">4</validValue>
    </enum>
    <enum name="EstablishRejectReason" encodingType="uint8">
      <validValue name="Credentials" description="Unknown session or wrong signature">1</validValue>
      <validValue name="Timestamp" description="Off by more than the venue allows, or not above the last one">2</validValue>
      <validValue name="Unnegotiated" description="Not the version that was negotiated last">3</validValue>
      <validValue name="AlreadyEstablished" description="On another connection">4</validValue>
      <validValue name="KeepaliveInterval" description="Out of the venue's range">5</validValue>
      <validValue name="NextSeqNo" description="0, or too far ahead">6</validValue>
      <validValue name="Finished" description="This version has ended with FinishedSending">7</validValue>
      <validValue name="OutsideHours" description="Not within the hours of the session">8</validValue>
      <validValue name="DeadMan" description="deadManMs is not what the venue takes">9</validValue>
    </enum>
    <enum name="RetransmitRejectReason" encodingType="uint8">
      <validValue name="OutOfRange" description="Nothing of it was ever sent">1</validValue>
      <validValue name="InProgress" description="One request at a time">2</validValue>
      <validValue name="TooMany" description="More than 1000 at once">3</validValue>
    </enum>
    <enum name="TerminateReason" encodingType="uint8">
      <validValue name="Finished" description="In good order; the answer to a Terminate">0</validValue>
      <validValue name="Violation" description="Not what the session allows here">1</validValue>
      <validValue name="Malformed" description="Not a message of this schema">2</validValue>
      <validValue name="KeepaliveLapsed" description="Nothing was heard for two intervals">3</validValue>
      <validValue name="VenueStops">4</validValue>
      <validValue name="TooFarAhead" description="A number more than 1 000 000 above what is expected">5</validValue>
      <validValue name="RetransmitRepeated" description="Only before rules 16: the same range more than 3 times">6</validValue>
      <validValue name="OutsideHours" description="The hours of the session have ended">7</validValue>
      <validValue name="Operator" sinceVersion="7" description="The operator has disconnected the session or changed its access">8</validValue>
    </enum>
    <enum name="CancelOnDisconnectType" encodingType="uint8" description="When all open orders of the session are cancelled">
      <validValue name="Never">0</validValue>
      <validValue name="Disconnect" description="The connection ended without a Terminate">1</validValue>
      <validValue name="Terminate" description="A Terminate ended it">2</validValue>
      <validValue name="Both">3</validValue>
    </enum>
    <enum name="SelfTrade" encodingType="uint8" description="What happens when an order meets one of its own">
      <validValue name="SessionDefault">0</validValue>
      <validValue name="Allow" description="They trade">1</validValue>
      <validValue name="CancelNewest">2</validValue>
      <validValue name="CancelOldest">3</validValue>
      <validValue name="CancelBoth">4</validValue>
      <validValue name="Decrement" description="Both lose the smaller quantity; nothing trades">5</validValue>
    </enum>
    <enum name="Phase" encodingType="uint8" description="Phase of an instrument (docs/rulebook.md)">
      <validValue name="Closed">0</validValue>
      <validValue name="PreOpen">1</validValue>
      <validValue name="OpeningAuction">2</validValue>
      <validValue name="Continuous">3</validValue>
      <validValue name="VolatilityAuction">4</validValue>
      <validValue name="ClosingAuction">5</validValue>
      <validValue name="Halted">6</validValue>
    </enum>
    <enum name="InstrumentStatus" encodingType="uint8" description="Whether an instrument can trade, whatever its phase">
      <validValue name="Active">0</validValue>
      <validValue name="Suspended" description="Halted until the operator activates it">1</validValue>
      <validValue name="Delisted" description="Closed until the operator activates it">2</validValue>
      <validValue name="Expired" description="Closed permanently">3</validValue>
      <validValue name="Deleted" description="Archived: forget it. Its number is not used again">4</validValue>
    </enum>
    <enum name="Side" encodingType="uint8" description="Side (54)">
      <validValue name="Buy">1</validValue>
      <validValue name="Sell">2</validValue>
    </enum>
    <enum name="OrdType" encodingType="uint8" description="OrdType (40)">
      <validValue name="Market">1</validValue>
      <validValue name="Limit">2</validValue>
      <validValue name="Stop" description="Market once the last trade reaches StopPx (99)">3</validValue>
      <validValue name="StopLimit" description="Limit once the last trade reaches StopPx (99)">4</validValue>
      <validValue name="MarketToLimit" description="K: limit at the best opposite price">5</validValue>
      <validValue name="MarketIfTouched" sinceVersion="2" description="J: a stop in the other direction, such as take-profit; market once triggered">6</validValue>
      <validValue name="LimitIfTouched" sinceVersion="2" description="J with Price (44): the same, limit once triggered">7</validValue>
    </enum>
    <enum name="TimeInForce" encodingType="uint8" description="TimeInForce (59)">
      <validValue name="Day">0</validValue>
      <validValue name="GoodTillCancel">1</validValue>
      <validValue name="AtTheOpening">2</validValue>
      <validValue name="ImmediateOrCancel">3</validValue>
      <validValue name="FillOrKill">4</validValue>
      <validValue name="GoodTillDate">6</validValue>
      <validValue name="AtTheClose">7</validValue>
    </enum>
    <set name="Conditions" encodingType="uint8" description="Conditions of an order: ExecInst (18) and venue terms">
      <choice name="PostOnly" description="18=6: rejected if it would trade at once">0</choice>
      <choice name="PostOnlySlide" description="One tick behind the other side instead">1</choice>
      <choice name="AllOrNone" description="18=G">2</choice>
      <choice name="Hidden" description="Never shown">3</choice>
      <choice name="ByAmount" description="CashOrderQty (152): orderQty is an amount of the quote asset; market orders only">4</choice>
      <choice name="Trailing" description="stopPx is a distance: StopPx follows the market at it; stop and stop-limit orders only">5</choice>
      <choice name="TrailingBps" description="With Trailing: the distance is in basis points, 1 to 9999">6</choice>
      <choice name="ByQuote" description="The best opposite price triggers the order, not the last trade; stop and stop-limit orders only">7</choice>
    </set>
    <enum name="MassActionType" encodingType="uint8" description="MassActionType of a mass action">
      <validValue name="Cancel">1</validValue>
      <validValue name="Block" description="New orders and replaces are refused">2</validValue>
      <validValue name="Kill" description="Block and cancel">3</validValue>
      <validValue name="Unblock">4</validValue>
    </enum>
    <enum name="BusinessRejectReason" encodingType="uint8" description="The names for the reason of a BusinessReject, which is a plain number">
      <validValue name="Other" description="With refField: that field is invalid">0</validValue>
      <validValue name="UnsupportedMessage" description="Unknown request template">3</validValue>
      <validValue name="NotAvailable" description="New orders are suspended, because the disk is nearly full">4</validValue>
      <validValue name="NotAuthorized" description="A drop copy session cannot enter orders">6</validValue>
      <validValue name="SequenceUsed" description="The sequence number was already used">100</validValue>
      <validValue name="OtherPartition" description="A direct session names an instrument of another partition">101</validValue>
      <validValue name="LinkCongested" description="New orders are suspended during a long outage of partition 1">102</validValue>
      <validValue name="PartitionDown" description="A partition that the request needs is down">103</validValue>
      <validValue name="NotInPartition" description="A partition does not have the session or the instrument yet">104</validValue>
      <validValue name="SeveralPartitions" description="The instruments of the request are in several partitions">105</validValue>
      <validValue name="Delayed" description="The request has waited for a partition that was down, and was not executed">106</validValue>
      <validValue name="PartlyExecuted" description="A cancel for all partitions may have missed one. Send it again">107</validValue>
      <validValue name="ResendUnchecked" description="A possible resend was not executed, but its original may be">108</validValue>
      <validValue name="ReportsDropped" description="Some reports were not carried over a scheduled reset">109</validValue>
      <validValue name="CancelledWhileWaiting" description="A cancel has covered the request while it waited for funds">110</validValue>
      <validValue name="VenueRestored" description="The venue was restored from a backup. Query the open orders, positions and balances">112</validValue>
    </enum>
    <enum name="MassActionScope" encodingType="uint8" description="Whose orders">
      <validValue name="Session">1</validValue>
      <validValue name="User">2</validValue>
      <validValue name="Account">3</validValue>
      <validValue name="Firm">4</validValue>
      <validValue name="Everyone" description="Operator only">5</validValue>
    </enum>
    <enum name="OrdStatus" encodingType="char" description="OrdStatus (39)">
      <validValue name="New">0</validValue>
      <validValue name="PartiallyFilled">1</validValue>
      <validValue name="Filled">2</validValue>
      <validValue name="Canceled">4</validValue>
      <validValue name="Rejected">8</validValue>
      <validValue name="Expired">C</validValue>
    </enum>
    <enum name="OrdRejReason" encodingType="uint8" description="OrdRejReason (103) of a rejected order; docs/fix/reasons.md has the texts">
      <validValue name="UnknownSymbol">1</validValue>
      <validValue name="ExchangeClosed" description="The instrument is closed">2</validValue>
      <validValue name="OrderExceedsLimit" description="OrderQty above the instrument's quantityMax">3</validValue>
      <validValue name="TooLateToEnter" description="At the open or close, and that is over">4</validValue>
      <validValue name="DuplicateOrder" description="ClOrdID already used">6</validValue>
      <validValue name="UnsupportedOrderCharacteristic">11</validValue>
      <validValue name="IncorrectQuantity" description="Not a positive multiple of the lot">13</validValue>
      <validValue name="UnknownAccount" description="Not an account of the session's firm">15</validValue>
      <validValue name="InvalidPriceIncrement" description="Not a positive multiple of the tick; 99 with text in FIX 4.4">100</validValue>
      <validValue name="PriceMissing" description="A limit order without a price">101</validValue>
      <validValue name="PriceNotAllowed" description="A market order with a price">102</validValue>
      <validValue name="CapacityReached" description="No room for another order, price or ClOrdID">104</validValue>
      <validValue name="Halted">105</validValue>
      <validValue name="NotInAuction" description="IOC, FOK, post-only, minimum quantity and market-to-limit need continuous trading">106</validValue>
      <validValue name="BlockedSession">107</validValue>
      <validValue name="BlockedUser">108</validValue>
      <validValue name="BlockedAccount">109</validValue>
      <validValue name="BlockedFirm">110</validValue>
      <validValue name="StopPxMissing">111</validValue>
      <validValue name="StopPxNotAllowed">112</validValue>
      <validValue name="PriceAboveMax">113</validValue>
      <validValue name="InvalidDisplayQty" description="Not a lot multiple from 1 lot to OrderQty">114</validValue>
      <validValue name="InvalidMinQty" description="Not a lot multiple from 1 lot to OrderQty">115</validValue>
      <validValue name="ConditionsConflict" description="Terms that exclude each other">116</validValue>
      <validValue name="ExpireTimeMissing">117</validValue>
      <validValue name="ExpireTimeNotAllowed">118</validValue>
      <validValue name="ExpireTimePast">119</validValue>
      <validValue name="PriceOutsideBand">120</validValue>
      <validValue name="PriceThroughCollar">121</validValue>
      <validValue name="NoOppositePrice" description="Market-to-limit, or an order by amount, with an empty other side">122</validValue>
      <validValue name="PostOnlyWouldTrade">123</validValue>
      <validValue name="NotionalTooLarge">124</validValue>
      <validValue name="AccountOpenOrders">125</validValue>
      <validValue name="FirmOpenOrders">126</validValue>
      <validValue name="AccountOpenNotional">127</validValue>
      <validValue name="FirmOpenNotional">128</validValue>
      <validValue name="AccountPosition">129</validValue>
      <validValue name="FirmPosition">130</validValue>
      <validValue name="InsufficientBalance">131</validValue>
      <validValue name="NotPermittedInstrument" description="Not for this session or its firm">132</validValue>
      <validValue name="NotPermittedOrderType" description="Type, time in force or condition: not for this session or its firm">133</validValue>
      <validValue name="PartyNotOwn" description="A party is not the session's firm or user">134</validValue>
      <validValue name="StopPxReached" sinceVersion="2" description="The last trade has reached StopPx: it would trigger at once">135</validValue>
      <validValue name="ListConflict" sinceVersion="3" description="These orders cannot form a list">136</validValue>
      <validValue name="OtherOrderRefused" sinceVersion="3" description="Another order of the list was refused">137</validValue>
      <validValue name="QuoteProtection" sinceVersion="3" description="Quotes: too much was traded in too little time; a QuoteCancel permits them again">138</validValue>
      <validValue name="TooManySlices" sinceVersion="5" description="OrderQty divided by DisplayQty exceeds the venue's iceberg slice limit">139</validValue>
      <validValue name="NotionalTooSmall" sinceVersion="6" description="Price x quantity is below the instrument's minimum">140</validValue>
      <validValue name="CapacityReserved" sinceVersion="6" description="The venue is nearly full, and the rest is reserved for accounts that hold less">141</validValue>
      <validValue name="PriceBelowMin" sinceVersion="8" description="The price is below the instrument's lowest">142</validValue>
      <validValue name="OppositePriceTooFar" sinceVersion="11" description="Market-to-limit, or an order by amount: the best opposite price is below half of the market, or above twice">143</validValue>
    </enum>
    <enum name="CxlRejReason" encodingType="uint8" description="CxlRejReason (102)">
      <validValue name="TooLateToCancel">0</validValue>
      <validValue name="UnknownOrder">1</validValue>
      <validValue name="DuplicateClOrdId">6</validValue>
      <validValue name="IncorrectQuantity" description="New quantity is no positive multiple of the lot">100</validValue>
      <validValue name="InvalidPriceIncrement">101</validValue>
      <validValue name="NotChangeable" description="A term that a replace may not change">102</validValue>
      <validValue name="CapacityReached">103</validValue>
      <validValue name="QuantityTooLarge">104</validValue>
      <validValue name="ExchangeClosed">105</validValue>
      <validValue name="Halted">106</validValue>
      <validValue name="BlockedSession">107</validValue>
      <validValue name="BlockedUser">108</validValue>
      <validValue name="BlockedAccount">109</validValue>
      <validValue name="BlockedFirm">110</validValue>
      <validValue name="PriceAboveMax">111</validValue>
      <validValue name="InvalidDisplayQty">112</validValue>
      <validValue name="PriceOutsideBand">113</validValue>
      <validValue name="PriceThroughCollar">114</validValue>
      <validValue name="PostOnlyWouldTrade">115</validValue>
      <validValue name="NotionalTooLarge">116</validValue>
      <validValue name="AccountOpenNotional">117</validValue>
      <validValue name="FirmOpenNotional">118</validValue>
      <validValue name="AccountPosition">119</validValue>
      <validValue name="FirmPosition">120</validValue>
      <validValue name="InsufficientBalance">121</validValue>
      <validValue name="NotPermittedInstrument" description="Not for this session or its firm">122</validValue>
      <validValue name="NotPermittedOrderType" description="Type, time in force or condition: not for this session or its firm">123</validValue>
      <validValue name="StopPxReached" sinceVersion="2" description="The last trade has reached the new StopPx">124</validValue>
      <validValue name="TooManySlices" sinceVersion="5" description="The order, or the other order of its list, would exceed the venue's iceberg slice limit">125</validValue>
      <validValue name="NotionalTooSmall" sinceVersion="6" description="Price x quantity is below the instrument's minimum">126</validValue>
      <validValue name="CapacityReserved" sinceVersion="6" description="The venue is nearly full, and the rest is reserved for accounts that hold less">127</validValue>
      <validValue name="PriceBelowMin" sinceVersion="8" description="The price is below the instrument's lowest">128</validValue>
    </enum>
    <enum name="CxlRejResponseTo" encodingType="char" description="CxlRejResponseTo (434)">
      <validValue name="Cancel">1</validValue>
      <validValue name="Replace">2</validValue>
    </enum>
    <enum name="CancelCause" encodingType="uint8" description="Why an order ended without a trade">
      <validValue name="Client" description="An OrderCancelRequest">0</validValue>
      <validValue name="ImmediateOrCancel" description="Rest of an IOC order, or of a market order that has emptied the other side">1</validValue>
      <validValue name="FillOrKill" description="Not enough on the other side">2</validValue>
      <validValue name="Disconnect" description="Cancel on disconnect">3</validValue>
      <validValue name="DayEnd" description="DAY order at the end of the day">4</validValue>
      <validValue name="ExpireTime" description="GTD order at its time">5</validValue>
      <validValue name="MinQty" description="Not enough at once">6</validValue>
      <validValue name="SelfTrade">7</validValue>
      <validValue name="PriceBand" description="The next trade would have left the band, or a moved band has left the order beyond it">8</validValue>
      <validValue name="AuctionOver" description="Not filled in the auction it was for">9</validValue>
      <validValue name="MassCancel">10</validValue>
      <validValue name="Operator">11</validValue>
      <validValue name="CapacityReached" description="No room for its price">12</validValue>
      <validValue name="DeadMan" description="The client was silent for as long as it had said">13</validValue>
      <validValue name="OtherOrder" sinceVersion="3" description="Another order of its list has traded, was triggered or has ended">14</validValue>
      <validValue name="NotCovered" sinceVersion="3" description="When it became active, in a list or without a price, limits or balance did not permit it; or a reversal has taken its funds">15</validValue>
      <validValue name="InstrumentChanged" sinceVersion="4" description="Its price or quantity does not exist any more: the instrument has another tick or lot">16</validValue>
      <validValue name="TooManySlices" sinceVersion="5" description="The iceberg exceeds a slice limit that the venue has introduced or lowered">17</validValue>
      <validValue name="TooManyFills" sinceVersion="6" description="It has reached the venue's limit of fills on arrival, or needs more for its minimum quantity">18</validValue>
      <validValue name="PriceProtection" sinceVersion="11" description="An order without a price: the next opposite price is beyond its protection">19</validValue>
    </enum>
    <enum name="RestateCause" encodingType="uint8" description="Why the venue changed an order">
      <validValue name="Triggered" description="378=99: the stop price was reached">0</validValue>
      <validValue name="SelfTradeDecrement" description="378=5: less quantity">1</validValue>
      <validValue name="Entered" sinceVersion="3" description="378=99: the entry of its list has traded, and the order is in the market now">2</validValue>
      <validValue name="ListQuantity" sinceVersion="3" description="378=99: the other order of its list has another quantity now">3</validValue>
      <validValue name="StopRests" sinceVersion="11" description="378=99: the rest of a triggered stop is in the book, with this type and price">4</validValue>
    </enum>
    <enum name="MassRejReason" encodingType="uint8" description="MassCancelRejectReason (532)">
      <validValue name="None">0</validValue>
      <validValue name="InvalidScope" description="Not a scope for this client">99</validValue>
      <validValue name="UnknownInstrument">1</validValue>
      <validValue name="UnknownTarget">100</validValue>
    </enum>
    <enum name="ListType" encodingType="uint8" description="ContingencyType (1385) of an order list">
      <validValue name="OneCancelsOther" description="Two orders">1</validValue>
      <validValue name="OneTriggersOther" description="An entry, and one or two exits that wait for it">2</validValue>
    </enum>
    <enum name="AccountPart" encodingType="uint8" description="What is asked about an account">
      <validValue name="Positions">0</validValue>
      <validValue name="Balances">1</validValue>
      <validValue name="Trades" sinceVersion="3" description="Of the trading day">2</validValue>
      <validValue name="PositionsSubscribe" sinceVersion="4" description="Positions now, and each one again when it changes, while the client is connected">3</validValue>
      <validValue name="BalancesSubscribe" sinceVersion="4" description="Balances in the same way">4</validValue>
      <validValue name="PositionsUnsubscribe" sinceVersion="4">5</validValue>
      <validValue name="BalancesUnsubscribe" sinceVersion="4">6</validValue>
    </enum>
    <enum name="AccountResult" encodingType="uint8" sinceVersion="2" description="PosReqResult (728)">
      <validValue name="Found">0</validValue>
      <validValue name="UnknownAccount" description="Not an account of the session's firm">1</validValue>
      <validValue name="Nothing" description="The account has none">2</validValue>
      <validValue name="Changed" sinceVersion="4" description="Told because it has changed since the last report">3</validValue>
      <validValue name="Unsubscribed" sinceVersion="4" description="Changes are not told any more">4</validValue>
      <validValue name="TooManySubscriptions" sinceVersion="4" description="Changes will not be told">5</validValue>
      <validValue name="Incomplete" sinceVersion="8" description="Earlier trades of the requested time are no longer kept">6</validValue>
    </enum>
    <set name="PartyRoles" encodingType="uint8" description="Parties that an order names, by PartyRole (452)">
      <choice name="ExecutingFirm" description="452=1">0</choice>
      <choice name="OriginationTrader" description="452=11">1</choice>
      <choice name="ExecutingTrader" description="452=12">2</choice>
      <choice name="CustomerAccount" description="452=24">3</choice>
      <choice name="EnteringTrader" description="452=36">4</choice>
    </set>
  </types>

  <!-- 1-19: the session. Only reports and requests have numbers. -->
  <sbe:message name="Negotiate" id="1" description="Client: a new version of its session; numbers of both sides begin at 1">
    <field name="session" id="1" type="CompId"/>
    <field name="versionId" id="2" type="uint64" description="Above every one before; a time in nanoseconds will do"/>
    <field name="timestamp" id="3" type="Time" description="Now"/>
    <field name="signature" id="4" type="Signature"/>
  </sbe:message>
  <sbe:message name="NegotiateResponse" id="2">
    <field name="versionId" id="1" type="uint64"/>
    <field name="requestTimestamp" id="2" type="Time"/>
  </sbe:message>
  <sbe:message name="NegotiateReject" id="3" description="The connection is closed">
    <field name="versionId" id="1" type="uint64"/>
    <field name="requestTimestamp" id="2" type="Time"/>
    <field name="currentVersionId" id="3" type="uint64" description="The last one negotiated; 0 where the reason is Credentials or Timestamp"/>
    <field name="reason" id="4" type="NegotiateRejectReason"/>
  </sbe:message>
  <sbe:message name="Establish" id="4" description="Client: binds this connection to the version negotiated last, today or days ago">
    <field name="session" id="1" type="CompId"/>
    <field name="versionId" id="2" type="uint64"/>
    <field name="timestamp" id="3" type="Time" description="Now; above that of every Negotiate and Establish before"/>
    <field name="nextSeqNo" id="4" type="uint64" description="Of the client's next request; lower than expected: what it repeats is answered, not executed"/>
    <field name="keepaliveMs" id="5" type="uint32" description="Longest silence of either side"/>
    <field name="cancelWindowMs" id="6" type="uint32" description="Between the end of the connection and the cancels"/>
    <field name="cancelOnDisconnect" id="7" type="CancelOnDisconnectType"/>
    <field name="deadManMs" id="8" type="uint32" description="Silent for so long, all open orders of the session are cancelled, connected or not; 0: never"/>
    <field name="signature" id="9" type="Signature"/>
  </sbe:message>
  <sbe:message name="EstablishAck" id="5">
    <field name="versionId" id="1" type="uint64"/>
    <field name="requestTimestamp" id="2" type="Time"/>
    <field name="nextSeqNo" id="3" type="uint64" description="Of the venue's next report"/>
    <field name="lastIncomingSeqNo" id="4" type="uint64" description="The last number of the client that was taken; 0: none"/>
    <field name="keepaliveMs" id="5" type="uint32"/>
  </sbe:message>
  <sbe:message name="EstablishReject" id="6" description="The connection is closed">
    <field name="versionId" id="1" type="uint64"/>
    <field name="requestTimestamp" id="2" type="Time"/>
    <field name="reason" id="3" type="EstablishRejectReason"/>
  </sbe:message>
  <sbe:message name="Sequence" id="7" description="Either side: nothing to say but the number that comes next">
    <field name="nextSeqNo" id="1" type="uint64"/>
    <field name="lapsed" id="2" type="Boolean" description="True: nothing was heard for the keepalive interval; another one ends the session"/>
  </sbe:message>
  <sbe:message name="RetransmitRequest" id="8" description="Client: reports again">
    <field name="timestamp" id="1" type="Time" description="Given back, so that answers find their request"/>
    <field name="fromSeqNo" id="2" type="uint64"/>
    <field name="count" id="3" type="uint32" description="At most 1000"/>
  </sbe:message>
  <sbe:message name="Retransmission" id="9" description="These reports follow, then a Sequence with the number that comes next">
    <field name="requestTimestamp" id="1" type="Time"/>
    <field name="nextSeqNo" id="2" type="uint64" description="Of the first report that follows"/>
    <field name="count" id="3" type="uint32"/>
  </sbe:message>
  <sbe:message name="RetransmitReject" id="10">
    <field name="requestTimestamp" id="1" type="Time"/>
    <field name="reason" id="2" type="RetransmitRejectReason"/>
  </sbe:message>
  <sbe:message name="Terminate" id="11" description="Either side: the connection ends; the other side answers with the same">
    <field name="reason" id="1" type="TerminateReason"/>
  </sbe:message>
  <sbe:message name="FinishedSending" id="12" description="Client: no more requests in this version, ever">
    <field name="lastSeqNo" id="1" type="uint64" description="Its last request"/>
  </sbe:message>
  <sbe:message name="FinishedReceiving" id="13" description="Venue: all of them were taken">
    <field name="lastSeqNo" id="1" type="uint64"/>
  </sbe:message>
  <sbe:message name="TickTable" id="14" sinceVersion="9" description="Venue: directly precedes the InstrumentInfo of an instrument that has one. It has no sequence number">
    <field name="instrument" id="1" type="uint32"/>
    <group name="bands" id="2" description="By ascending price. Below the first, prices are multiples of the instrument's tickSize">
      <field name="fromPrice" id="3" type="Decimal8"/>
      <field name="tickSize" id="4" type="Decimal8" description="The step from this price up to the next band"/>
    </group>
  </sbe:message>
  <sbe:message name="InstrumentRenamed" id="15" sinceVersion="10" description="Venue: precedes the first report after a rename, and the first of a connection. It has no sequence number">
    <field name="instrument" id="1" type="uint32"/>
    <field name="symbol" id="2" type="Symbol" description="The current one"/>
  </sbe:message>

  <!-- 20-39: requests -->
  <sbe:message name="NewOrder" id="20">
    <field name="head" id="1" type="RequestHead"/>
    <field name="clOrdId" id="2" type="ClOrdId" description="1 to 36 printable characters"/>
    <field name="account" id="3" type="Account" description="Empty: the session's own"/>
    <field name="instrument" id="4" type="uint32" description="Number of the instrument, as in InstrumentInfo and in the feed"/>
    <field name="side" id="5" type="Side"/>
    <field name="ordType" id="6" type="OrdType"/>
    <field name="timeInForce" id="7" type="TimeInForce"/>
    <field name="selfTrade" id="8" type="SelfTrade"/>
    <field name="price" id="9" type="Decimal8Null"/>
    <field name="orderQty" id="10" type="Decimal8"/>
    <field name="stopPx" id="11" type="Decimal8Null"/>
    <field name="displayQty" id="12" type="Decimal8Null" description="Shown at a time"/>
    <field name="minQty" id="13" type="Decimal8Null" description="At least this at once"/>
    <field name="expireTime" id="14" type="Time" description="0: none"/>
    <field name="conditions" id="15" type="Conditions"/>
    <field name="capacity" id="16" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
  </sbe:message>
  <sbe:message name="NewOrderShort" id="21" description="The same in 59 bytes on the wire: ClOrdID is the number in decimal, the account the session's own">
    <field name="head" id="1" type="RequestHead"/>
    <field name="clOrdId" id="2" type="uint64"/>
    <field name="price" id="3" type="Decimal8Null" description="Absent: a market order"/>
    <field name="orderQty" id="4" type="Decimal8"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="side" id="6" type="Side"/>
    <field name="timeInForce" id="7" type="TimeInForce"/>
    <field name="conditions" id="8" type="Conditions"/>
  </sbe:message>
  <sbe:message name="CancelReplace" id="22">
    <field name="head" id="1" type="RequestHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="origClOrdId" id="3" type="ClOrdId" description="May be empty where orderId is given"/>
    <field name="orderId" id="4" type="uint64" description="0: by origClOrdId"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="side" id="6" type="Side"/>
    <field name="ordType" id="7" type="OrdType"/>
    <field name="timeInForce" id="8" type="TimeInForce"/>
    <field name="price" id="9" type="Decimal8Null"/>
    <field name="orderQty" id="10" type="Decimal8" description="New total, filled part included"/>
    <field name="stopPx" id="11" type="Decimal8Null"/>
    <field name="displayQty" id="12" type="Decimal8Null"/>
  </sbe:message>
  <sbe:message name="Cancel" id="23">
    <field name="head" id="1" type="RequestHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="origClOrdId" id="3" type="ClOrdId" description="May be empty where orderId is given"/>
    <field name="orderId" id="4" type="uint64" description="0: by origClOrdId"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="side" id="6" type="Side"/>
  </sbe:message>
  <sbe:message name="MassAction" id="24" description="Cancel, block or unblock what is the client's own">
    <field name="head" id="1" type="RequestHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="account" id="3" type="Account" description="With scope Account; empty: the session's own"/>
    <field name="instrument" id="4" type="uint32" description="0: all; blocks are for all"/>
    <field name="side" id="5" type="uint8" description="1 buy, 2 sell, 0 both"/>
    <field name="action" id="6" type="MassActionType"/>
    <field name="scope" id="7" type="MassActionScope"/>
  </sbe:message>
  <sbe:message name="OrderStatusRequest" id="25">
    <field name="head" id="1" type="RequestHead"/>
    <field name="clOrdId" id="2" type="ClOrdId" description="May be empty where orderId is given"/>
    <field name="orderId" id="3" type="uint64" description="0: by clOrdId"/>
    <field name="instrument" id="4" type="uint32"/>
    <field name="side" id="5" type="Side"/>
  </sbe:message>
  <sbe:message name="MassStatusRequest" id="26" description="The state of every open order of the session">
    <field name="head" id="1" type="RequestHead"/>
    <field name="massStatusReqId" id="2" type="ClOrdId" description="Given back"/>
    <field name="instrument" id="3" type="uint32" description="0: all"/>
  </sbe:message>
  <sbe:message name="InstrumentListRequest" id="27" description="What can be traded">
    <field name="head" id="1" type="RequestHead"/>
    <field name="requestId" id="2" type="uint64" description="Given back"/>
    <field name="instrument" id="3" type="uint32" description="0: all"/>
  </sbe:message>
  <sbe:message name="MassQuote" id="28" sinceVersion="1" description="Bids and offers for at most 16 instruments: each is what the session's quote shall be from now on">
    <field name="head" id="1" type="RequestHead"/>
    <field name="quoteId" id="2" type="uint64" description="The orders are called quoteId/instrument and B or S: new for every request"/>
    <field name="account" id="3" type="Account" description="Empty: the session's own"/>
    <field name="selfTrade" id="4" type="SelfTrade"/>
    <field name="conditions" id="5" type="Conditions"/>
    <group name="quotes" id="6">
      <field name="instrument" id="7" type="uint32"/>
      <field name="bidPrice" id="8" type="Decimal8Null" description="Absent: no bid"/>
      <field name="bidQty" id="9" type="Decimal8" description="To be open from now on, whatever has been filled"/>
      <field name="offerPrice" id="10" type="Decimal8Null" description="Absent: no offer"/>
      <field name="offerQty" id="11" type="Decimal8" description="To be open from now on, whatever has been filled"/>
    </group>
  </sbe:message>
  <sbe:message name="QuoteCancel" id="29" sinceVersion="1" description="Ends bids and offers of the session's quotes">
    <field name="head" id="1" type="RequestHead"/>
    <field name="quoteId" id="2" type="uint64" description="Given back"/>
    <field name="instrument" id="3" type="uint32" description="0: all"/>
  </sbe:message>
  <sbe:message name="AccountRequest" id="30" sinceVersion="2" description="Positions or balances of an account of the session's firm">
    <field name="head" id="1" type="RequestHead"/>
    <field name="requestId" id="2" type="ClOrdId" description="Given back"/>
    <field name="account" id="3" type="Account" description="Empty: the session's own"/>
    <field name="part" id="4" type="AccountPart"/>
  </sbe:message>
  <sbe:message name="NewOrderList" id="31" sinceVersion="3" description="Two or three orders that depend on each other (docs/rulebook.md, order lists). Each has reports of its own">
    <field name="head" id="1" type="RequestHead"/>
    <field name="account" id="2" type="Account" description="Empty: the session's own"/>
    <field name="instrument" id="3" type="uint32"/>
    <field name="listType" id="4" type="ListType"/>
    <field name="selfTrade" id="5" type="SelfTrade"/>
    <field name="capacity" id="6" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: none"/>
    <group name="orders" id="7">
      <field name="clOrdId" id="8" type="ClOrdId"/>
      <field name="side" id="9" type="Side"/>
      <field name="ordType" id="10" type="OrdType"/>
      <field name="timeInForce" id="11" type="TimeInForce"/>
      <field name="conditions" id="12" type="Conditions"/>
      <field name="price" id="13" type="Decimal8Null"/>
      <field name="orderQty" id="14" type="Decimal8"/>
      <field name="stopPx" id="15" type="Decimal8Null"/>
      <field name="displayQty" id="16" type="Decimal8Null"/>
      <field name="expireTime" id="17" type="uint64" description="Nanoseconds since 1970-01-01 UTC; 0: none"/>
    </group>
  </sbe:message>

  <!-- 40-79: reports -->
  <sbe:message name="ExecutionReportNew" id="40" description="Accepted: 150=0">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="execId" id="2" type="uint64"/>
    <field name="clOrdId" id="3" type="ClOrdId"/>
    <field name="account" id="4" type="Account"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="user" id="6" type="uint32"/>
    <field name="price" id="7" type="Decimal8Null"/>
    <field name="orderQty" id="8" type="Decimal8"/>
    <field name="side" id="9" type="Side"/>
    <field name="ordType" id="10" type="OrdType"/>
    <field name="timeInForce" id="11" type="TimeInForce"/>
    <field name="stopPx" id="12" type="Decimal8Null"/>
    <field name="displayQty" id="13" type="Decimal8Null"/>
    <field name="minQty" id="14" type="Decimal8Null"/>
    <field name="expireTime" id="15" type="uint64" description="Nanoseconds since 1970-01-01 UTC; 0: none"/>
    <field name="conditions" id="16" type="Conditions"/>
    <field name="copyOf" id="17" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="18" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="19" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="20" type="uint32"/>
  </sbe:message>
  <sbe:message name="ExecutionReportTrade" id="41" description="Filled in part or in full: 150=F">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="execId" id="2" type="uint64"/>
    <field name="tradeId" id="3" type="uint64" description="The same for both sides"/>
    <field name="clOrdId" id="4" type="ClOrdId"/>
    <field name="account" id="5" type="Account"/>
    <field name="instrument" id="6" type="uint32"/>
    <field name="user" id="7" type="uint32"/>
    <field name="price" id="8" type="Decimal8Null"/>
    <field name="orderQty" id="9" type="Decimal8"/>
    <field name="lastPx" id="10" type="Decimal8"/>
    <field name="lastQty" id="11" type="Decimal8"/>
    <field name="cumQty" id="12" type="Decimal8"/>
    <field name="leavesQty" id="13" type="Decimal8"/>
    <field name="avgPx" id="14" type="Decimal8" description="Rounded half to even"/>
    <field name="side" id="15" type="Side"/>
    <field name="ordType" id="16" type="OrdType"/>
    <field name="timeInForce" id="17" type="TimeInForce"/>
    <field name="ordStatus" id="18" type="OrdStatus"/>
    <field name="aggressor" id="19" type="uint8" description="1: this order took, 0: it was resting"/>
    <field name="auction" id="20" type="uint8" description="1: uncrossed"/>
    <field name="fee" id="21" type="Decimal8" description="Commission (12), in the quote asset unless the head has FeeInBase; negative: a rebate"/>
    <field name="copyOf" id="22" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="23" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="24" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="25" type="uint32"/>
  </sbe:message>
  <sbe:message name="ExecutionReportReplaced" id="42" description="Replaced: 150=5">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="execId" id="2" type="uint64"/>
    <field name="clOrdId" id="3" type="ClOrdId"/>
    <field name="origClOrdId" id="4" type="ClOrdId"/>
    <field name="account" id="5" type="Account"/>
    <field name="instrument" id="6" type="uint32"/>
    <field name="user" id="7" type="uint32"/>
    <field name="price" id="8" type="Decimal8Null"/>
    <field name="orderQty" id="9" type="Decimal8"/>
    <field name="cumQty" id="10" type="Decimal8"/>
    <field name="leavesQty" id="11" type="Decimal8"/>
    <field name="avgPx" id="12" type="Decimal8"/>
    <field name="side" id="13" type="Side"/>
    <field name="ordType" id="14" type="OrdType"/>
    <field name="timeInForce" id="15" type="TimeInForce"/>
    <field name="ordStatus" id="16" type="OrdStatus"/>
    <field name="stopPx" id="17" type="Decimal8Null"/>
    <field name="displayQty" id="18" type="Decimal8Null"/>
    <field name="copyOf" id="19" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="20" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="21" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="22" type="uint32"/>
  </sbe:message>
  <sbe:message name="ExecutionReportCanceled" id="43" description="Canceled: 150=4">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="execId" id="2" type="uint64"/>
    <field name="clOrdId" id="3" type="ClOrdId" description="Of the request; of the order when nobody asked"/>
    <field name="origClOrdId" id="4" type="ClOrdId" description="Empty when nobody asked"/>
    <field name="account" id="5" type="Account"/>
    <field name="instrument" id="6" type="uint32"/>
    <field name="user" id="7" type="uint32"/>
    <field name="price" id="8" type="Decimal8Null"/>
    <field name="orderQty" id="9" type="Decimal8"/>
    <field name="cumQty" id="10" type="Decimal8"/>
    <field name="avgPx" id="11" type="Decimal8"/>
    <field name="side" id="12" type="Side"/>
    <field name="ordType" id="13" type="OrdType"/>
    <field name="timeInForce" id="14" type="TimeInForce"/>
    <field name="ordStatus" id="15" type="OrdStatus"/>
    <field name="cause" id="16" type="CancelCause"/>
    <field name="copyOf" id="17" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="18" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="19" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="20" type="uint32"/>
  </sbe:message>
  <sbe:message name="ExecutionReportRejected" id="44" description="Not accepted: 150=8">
    <field name="head" id="99" type="ReportHead"/>
    <field name="execId" id="1" type="uint64"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="account" id="3" type="Account"/>
    <field name="symbol" id="4" type="Symbol"/>
    <field name="price" id="5" type="Decimal8Null"/>
    <field name="orderQty" id="6" type="Decimal8"/>
    <field name="side" id="7" type="Side" description="255, the null value: the client asked for something else"/>
    <field name="ordType" id="8" type="OrdType" description="255: as above"/>
    <field name="timeInForce" id="9" type="TimeInForce" description="255: as above"/>
    <field name="reason" id="10" type="OrdRejReason"/>
    <field name="copyOf" id="11" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="12" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="13" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="14" type="uint32" description="That the order named; 0: none"/>
    <field name="user" id="15" type="uint32" description="That the order named; 0: none"/>
  </sbe:message>
  <sbe:message name="ExecutionReportStatus" id="45" description="The state of an order: 150=I">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="account" id="3" type="Account"/>
    <field name="instrument" id="4" type="uint32"/>
    <field name="user" id="5" type="uint32"/>
    <field name="price" id="6" type="Decimal8Null"/>
    <field name="orderQty" id="7" type="Decimal8"/>
    <field name="cumQty" id="8" type="Decimal8"/>
    <field name="leavesQty" id="9" type="Decimal8"/>
    <field name="avgPx" id="10" type="Decimal8"/>
    <field name="side" id="11" type="Side"/>
    <field name="ordType" id="12" type="OrdType"/>
    <field name="timeInForce" id="13" type="TimeInForce"/>
    <field name="ordStatus" id="14" type="OrdStatus"/>
    <field name="massStatusReqId" id="15" type="ClOrdId" description="One of the answers to a mass status request; empty: not one"/>
    <field name="isLast" id="16" type="uint8" description="1: the last of them"/>
    <field name="stopPx" id="17" type="Decimal8Null" sinceVersion="2" description="This and what follows: of an open order"/>
    <field name="displayQty" id="18" type="Decimal8Null" sinceVersion="2"/>
    <field name="expireTime" id="19" type="uint64" sinceVersion="2" description="Nanoseconds since 1970-01-01 UTC; 0: none"/>
    <field name="conditions" id="20" type="Conditions" sinceVersion="2"/>
  </sbe:message>
  <sbe:message name="StatusUnknownOrder" id="46" description="A status request for an order that is not known: 150=I, 39=8, 103=5">
    <field name="head" id="99" type="ReportHead"/>
    <field name="clOrdId" id="1" type="ClOrdId"/>
    <field name="symbol" id="2" type="Symbol"/>
    <field name="side" id="3" type="uint8" description="1 buy, 2 sell; 0: it was a mass status request"/>
    <field name="massStatusReqId" id="4" type="ClOrdId" description="No order is open for this mass status request; empty: it was not one"/>
  </sbe:message>
  <sbe:message name="CancelReject" id="47" description="OrderCancelReject (9)">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64" description="0: unknown, FIX says NONE"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="origClOrdId" id="3" type="ClOrdId"/>
    <field name="ordStatus" id="4" type="OrdStatus"/>
    <field name="responseTo" id="5" type="CxlRejResponseTo"/>
    <field name="reason" id="6" type="CxlRejReason"/>
  </sbe:message>
  <sbe:message name="BusinessReject" id="48" description="BusinessMessageReject (j)">
    <field name="head" id="99" type="ReportHead"/>
    <field name="refSeqNum" id="1" type="uint64"/>
    <field name="refMsgType" id="2" type="MsgType"/>
    <field name="refId" id="3" type="ClOrdId" description="BusinessRejectRefID (379); empty: none"/>
    <field name="reason" id="4" type="uint8" description="BusinessRejectReason (380)"/>
    <field name="throttled" id="5" type="uint8" description="1: above the session's rate"/>
    <field name="refTemplate" id="6" type="uint16" description="Template of the request; 0: it came as FIX"/>
    <field name="refField" id="7" type="uint16" description="Id of the field that is wrong; 0: none is"/>
  </sbe:message>
  <sbe:message name="ExecutionReportRestated" id="49" description="The venue changed an order: 150=D">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="execId" id="2" type="uint64"/>
    <field name="clOrdId" id="3" type="ClOrdId"/>
    <field name="account" id="4" type="Account"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="user" id="6" type="uint32"/>
    <field name="price" id="7" type="Decimal8Null"/>
    <field name="orderQty" id="8" type="Decimal8"/>
    <field name="cumQty" id="9" type="Decimal8"/>
    <field name="leavesQty" id="10" type="Decimal8"/>
    <field name="avgPx" id="11" type="Decimal8"/>
    <field name="side" id="12" type="Side"/>
    <field name="ordType" id="13" type="OrdType"/>
    <field name="timeInForce" id="14" type="TimeInForce"/>
    <field name="ordStatus" id="15" type="OrdStatus"/>
    <field name="cause" id="16" type="RestateCause"/>
    <field name="copyOf" id="17" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="18" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="19" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="20" type="uint32"/>
  </sbe:message>
  <sbe:message name="MassActionReport" id="50" description="OrderMassCancelReport (r), after the cancels">
    <field name="head" id="99" type="ReportHead"/>
    <field name="clOrdId" id="1" type="ClOrdId"/>
    <field name="account" id="2" type="Account"/>
    <field name="target" id="3" type="uint32"/>
    <field name="instrument" id="4" type="uint32"/>
    <field name="affected" id="5" type="uint32" description="TotalAffectedOrders (533)"/>
    <field name="side" id="6" type="uint8"/>
    <field name="action" id="7" type="MassActionType"/>
    <field name="scope" id="8" type="MassActionScope"/>
    <field name="reason" id="9" type="MassRejReason"/>
  </sbe:message>
  <sbe:message name="NotApplied" id="51" description="These numbers of the client never came; those above them are taken">
    <field name="head" id="99" type="ReportHead"/>
    <field name="fromSeqNo" id="1" type="uint64"/>
    <field name="count" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="InstrumentInfo" id="52" description="One answer to an InstrumentListRequest">
    <field name="head" id="99" type="ReportHead"/>
    <field name="requestId" id="1" type="uint64"/>
    <field name="instrument" id="2" type="uint32" description="0: there is none such"/>
    <field name="symbol" id="3" type="Symbol"/>
    <field name="tickSize" id="4" type="Decimal8"/>
    <field name="lotSize" id="5" type="Decimal8"/>
    <field name="quantityMax" id="6" type="Decimal8"/>
    <field name="priceMax" id="7" type="Decimal8" description="Highest price"/>
    <field name="phase" id="8" type="Phase"/>
    <field name="isLast" id="9" type="Boolean" description="True: the last of them"/>
    <field name="baseAsset" id="10" type="Asset" sinceVersion="1" description="What is bought and sold; empty: not held in accounts"/>
    <field name="quote" id="11" type="Asset" sinceVersion="1" description="What it is paid with; empty: as above"/>
    <field name="priceMin" id="12" type="Decimal8" sinceVersion="4" description="Lowest price; 0 or below for spreads and the like"/>
    <field name="baseName" id="13" type="AssetName" sinceVersion="8"/>
    <field name="quoteName" id="14" type="AssetName" sinceVersion="8"/>
    <field name="expiresAt" id="15" type="Time" sinceVersion="9" description="When it closes permanently; 0: never"/>
    <field name="notionalMin" id="16" type="Decimal8" sinceVersion="9" description="Smallest price x quantity of an order; 0: no limit"/>
    <field name="notionalMax" id="17" type="Decimal8" sinceVersion="9" description="Largest price x quantity of an order; 0: no limit"/>
    <field name="status" id="18" type="InstrumentStatus" sinceVersion="9"/>
    <field name="partition" id="19" type="uint8" sinceVersion="9" description="Where it trades; 0: the venue has only one"/>
    <field name="tickBands" id="20" type="uint8" sinceVersion="9" description="Bands of its tick table. Unless 0, a TickTable precedes this report"/>
  </sbe:message>
  <sbe:message name="QuoteAck" id="53" sinceVersion="1" description="One for each entry of a MassQuote, before what its orders do; one for a QuoteCancel, after it">
    <field name="head" id="99" type="ReportHead"/>
    <field name="quoteId" id="1" type="uint64"/>
    <field name="bidOrderId" id="2" type="uint64" description="OrderID of the bid; 0: there is none now"/>
    <field name="offerOrderId" id="3" type="uint64" description="OrderID of the offer; 0: there is none now"/>
    <field name="instrument" id="4" type="uint32" description="As asked; 0: all, or there is none such"/>
    <field name="withdrawn" id="5" type="uint32" description="Bids and offers that have ended with this, without a report of their own"/>
    <field name="bidReason" id="6" type="uint8" description="Why there is no such bid: an OrdRejReason; 0: it is not refused"/>
    <field name="offerReason" id="7" type="uint8" description="Why there is no such offer: an OrdRejReason; 0: it is not refused"/>
    <field name="isLast" id="8" type="Boolean" description="True: the last of the answers to this request"/>
  </sbe:message>
  <sbe:message name="ExecutionReportTradeBust" id="54" sinceVersion="1" description="A trade is taken back: 150=H. What the report of the trade said, under an ExecID of its own; the order stays as it is">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="execId" id="2" type="uint64"/>
    <field name="tradeId" id="3" type="uint64" description="The same for both sides"/>
    <field name="clOrdId" id="4" type="ClOrdId"/>
    <field name="account" id="5" type="Account"/>
    <field name="instrument" id="6" type="uint32"/>
    <field name="user" id="7" type="uint32"/>
    <field name="price" id="8" type="Decimal8Null"/>
    <field name="orderQty" id="9" type="Decimal8"/>
    <field name="lastPx" id="10" type="Decimal8"/>
    <field name="lastQty" id="11" type="Decimal8"/>
    <field name="cumQty" id="12" type="Decimal8"/>
    <field name="leavesQty" id="13" type="Decimal8"/>
    <field name="avgPx" id="14" type="Decimal8" description="Rounded half to even"/>
    <field name="side" id="15" type="Side"/>
    <field name="ordType" id="16" type="OrdType"/>
    <field name="timeInForce" id="17" type="TimeInForce"/>
    <field name="ordStatus" id="18" type="OrdStatus"/>
    <field name="aggressor" id="19" type="uint8" description="1: this order took, 0: it was resting"/>
    <field name="auction" id="20" type="uint8" description="1: uncrossed"/>
    <field name="fee" id="21" type="Decimal8" description="Commission (12), in the quote asset unless the head has FeeInBase; negative: a rebate"/>
    <field name="copyOf" id="22" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="23" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="24" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="25" type="uint32"/>
    <field name="execRefId" id="26" type="uint64" description="ExecID of the report of the trade"/>
  </sbe:message>
  <sbe:message name="ExecutionReportExpired" id="55" description="Its time was over: 150=C. The fields of ExecutionReportCanceled">
    <field name="head" id="99" type="ReportHead"/>
    <field name="orderId" id="1" type="uint64"/>
    <field name="execId" id="2" type="uint64"/>
    <field name="clOrdId" id="3" type="ClOrdId" description="Of the request; of the order when nobody asked"/>
    <field name="origClOrdId" id="4" type="ClOrdId" description="Empty when nobody asked"/>
    <field name="account" id="5" type="Account"/>
    <field name="instrument" id="6" type="uint32"/>
    <field name="user" id="7" type="uint32"/>
    <field name="price" id="8" type="Decimal8Null"/>
    <field name="orderQty" id="9" type="Decimal8"/>
    <field name="cumQty" id="10" type="Decimal8"/>
    <field name="avgPx" id="11" type="Decimal8"/>
    <field name="side" id="12" type="Side"/>
    <field name="ordType" id="13" type="OrdType"/>
    <field name="timeInForce" id="14" type="TimeInForce"/>
    <field name="ordStatus" id="15" type="OrdStatus"/>
    <field name="cause" id="16" type="CancelCause"/>
    <field name="copyOf" id="17" type="uint32" description="On a drop copy: the session that was told; 0: this is no copy"/>
    <field name="capacity" id="18" type="uint8" description="OrderCapacity (528), an ASCII letter; 0: not said"/>
    <field name="parties" id="19" type="PartyRoles" description="Those that the order named"/>
    <field name="firm" id="20" type="uint32"/>
  </sbe:message>
  <sbe:message name="PositionReport" id="56" sinceVersion="2" description="One answer to an AccountRequest for positions: an instrument in which the account has a position or open orders">
    <field name="head" id="99" type="ReportHead"/>
    <field name="requestId" id="1" type="ClOrdId"/>
    <field name="account" id="2" type="Account"/>
    <field name="instrument" id="3" type="uint32" description="0: there is none, see result"/>
    <field name="netPosition" id="4" type="Decimal8" description="Bought less sold; negative: short"/>
    <field name="openBuyQty" id="5" type="Decimal8" description="Of open orders"/>
    <field name="openSellQty" id="6" type="Decimal8" description="Of open orders"/>
    <field name="lastPx" id="7" type="Decimal8" description="Of the last trade, else the reference price; 0: neither"/>
    <field name="result" id="8" type="AccountResult"/>
    <field name="isLast" id="9" type="Boolean" description="True: the last of them"/>
    <field name="widePosition" id="10" type="WideDecimal8" sinceVersion="8" description="The same as netPosition, which is -2^63 if the value does not fit it"/>
    <field name="wideOpenBuyQty" id="11" type="WideDecimal8" sinceVersion="8" description="The same as openBuyQty, which is -2^63 if the value does not fit it"/>
    <field name="wideOpenSellQty" id="12" type="WideDecimal8" sinceVersion="8" description="The same as openSellQty, which is -2^63 if the value does not fit it"/>
  </sbe:message>
  <sbe:message name="BalanceReport" id="57" sinceVersion="2" description="One answer to an AccountRequest for balances: an asset that the account has">
    <field name="head" id="99" type="ReportHead"/>
    <field name="requestId" id="1" type="ClOrdId"/>
    <field name="account" id="2" type="Account"/>
    <field name="asset" id="3" type="Asset" description="Empty: there is none, see result"/>
    <field name="balance" id="4" type="Decimal8" description="In all; negative: owed"/>
    <field name="reserved" id="5" type="Decimal8" description="Part of it that open orders may need"/>
    <field name="makerPpm" id="6" type="int64" description="Fee of resting orders, millionths of price x quantity; negative: a rebate"/>
    <field name="takerPpm" id="7" type="int64" description="Fee of arriving orders"/>
    <field name="result" id="8" type="AccountResult"/>
    <field name="isLast" id="9" type="Boolean" description="True: the last of them"/>
    <field name="wideBalance" id="10" type="WideDecimal8" sinceVersion="8" description="The same as balance, which is -2^63 if the value does not fit it"/>
    <field name="wideReserved" id="11" type="WideDecimal8" sinceVersion="8" description="The same as reserved, which is -2^63 if the value does not fit it"/>
    <field name="assetName" id="12" type="AssetName" sinceVersion="8" description="If it has more than 8 characters, asset is a unique abbreviation"/>
    <field name="partition" id="13" type="uint8" sinceVersion="9" description="The partition of the connection; 0 or absent: the venue has only one"/>
  </sbe:message>
  <sbe:message name="TradeReport" id="58" sinceVersion="3" description="One answer to an AccountRequest for trades: one side of a trade of the current trading day">
    <field name="head" id="99" type="ReportHead"/>
    <field name="requestId" id="1" type="ClOrdId"/>
    <field name="account" id="2" type="Account"/>
    <field name="instrument" id="3" type="uint32" description="0: there is none, see result"/>
    <field name="tradeId" id="4" type="uint64"/>
    <field name="orderId" id="5" type="uint64"/>
    <field name="execId" id="6" type="uint64" description="Of the report of the trade"/>
    <field name="clOrdId" id="7" type="ClOrdId" description="As in that report"/>
    <field name="lastPx" id="8" type="Decimal8"/>
    <field name="lastQty" id="9" type="Decimal8"/>
    <field name="fee" id="10" type="Decimal8" description="In the quote asset unless the head has FeeInBase; negative: a rebate"/>
    <field name="time" id="11" type="uint64" description="Nanoseconds since 1970-01-01 UTC"/>
    <field name="side" id="12" type="Side"/>
    <field name="aggressor" id="13" type="uint8" description="1: this order arrived, the other one rested"/>
    <field name="result" id="14" type="AccountResult"/>
    <field name="isLast" id="15" type="Boolean" description="True: the last of them"/>
  </sbe:message>
</sbe:messageSchema>
