<?xml version="1.0" encoding="UTF-8"?>
<!-- The feed. A packet is a PacketHeader and then, per message, a MessageFrame, the SBE header and the body.
     See docs/wire/feed.md. -->
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="market_data" id="2" version="0"
    semanticVersion="1.0" byteOrder="littleEndian" description="Market data">
  <types>
    <composite name="messageHeader" description="In front of every message">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="PacketHeader" description="The first 32 bytes of every packet">
      <type name="version" primitiveType="uint8"/>
      <ref name="flags" type="PacketFlags"/>
      <type name="channel" primitiveType="uint16"/>
      <type name="messageCount" primitiveType="uint16" description="0: a heartbeat"/>
      <type name="headerLength" primitiveType="uint16" description="Bytes of this header: 32"/>
      <type name="epoch" primitiveType="uint32" description="A higher one: forget all of before, sequences have begun anew"/>
      <type name="reserved" primitiveType="uint32"/>
      <type name="sequence" primitiveType="uint64" description="Of the first message; of the next one in a heartbeat"/>
      <type name="time" primitiveType="uint64" description="Of the batch; nanoseconds since 1970-01-01 UTC"/>
    </composite>
    <composite name="MessageFrame" description="In front of every message in a packet">
      <type name="length" primitiveType="uint16" description="Bytes of frame, SBE header and body"/>
      <type name="encoding" primitiveType="uint16" description="0xEB50: SBE 1.0, little-endian"/>
    </composite>
    <composite name="Decimal8" description="A price or a quantity: mantissa x 10^-8, exact">
      <type name="mantissa" primitiveType="int64"/>
      <type name="exponent" primitiveType="int8" presence="constant">-8</type>
    </composite>
    <composite name="Decimal8Null" description="A price or a quantity that may be absent">
      <type name="mantissa" primitiveType="int64" presence="optional" nullValue="-9223372036854775808"/>
      <type name="exponent" primitiveType="int8" presence="constant">-8</type>
    </composite>
    <type name="Symbol" primitiveType="char" length="16" description="NUL padded"/>
    <type name="AssetName" primitiveType="char" length="24" description="Full name of an asset, NUL padded"/>
    <enum name="Side" encodingType="uint8">
      <validValue name="Buy">1</validValue>
      <validValue name="Sell">2</validValue>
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
    <enum name="PhaseReason" encodingType="uint8" description="Why a phase began">
      <validValue name="Start">0</validValue>
      <validValue name="Schedule">1</validValue>
      <validValue name="Operator">2</validValue>
      <validValue name="PriceBand">3</validValue>
      <validValue name="AuctionEnd">4</validValue>
    </enum>
    <set name="PacketFlags" encodingType="uint8">
      <choice name="Snapshot" description="Packet of the snapshot channel">0</choice>
      <choice name="Retransmission">1</choice>
      <choice name="EndOfSession">2</choice>
      <choice name="Control" description="Packet of a request or of an answer; of no channel">3</choice>
    </set>
    <set name="FeedFlags" encodingType="uint8" description="Of a message of the incremental channel">
      <choice name="EndOfEvent" description="The last message of its event: of all that one command, or time, has caused">0</choice>
      <choice name="FirstOfSummary" description="The first of the trades that the TradeSummary before it sums up">1</choice>
    </set>
    <composite name="WideDecimal8" description="An amount of 128 bits: (high x 2^64 + low) x 10^-8, exact">
      <type name="low" primitiveType="uint64"/>
      <type name="high" primitiveType="int64"/>
    </composite>
    <composite name="Level" description="All orders of one side at one price">
      <ref name="price" type="Decimal8Null"/>
      <ref name="qty" type="Decimal8"/>
      <type name="orders" primitiveType="uint32"/>
    </composite>
    <composite name="BandPrices" description="The price bands of an instrument (docs/rulebook.md, 5); absent prices: there is no such band">
      <ref name="low" type="Decimal8Null"/>
      <ref name="high" type="Decimal8Null"/>
      <ref name="staticLow" type="Decimal8Null"/>
      <ref name="staticHigh" type="Decimal8Null"/>
    </composite>
    <composite name="AuctionRecap" description="The last AuctionIndicative or AuctionResult of one kind of auction">
      <type name="state" primitiveType="uint8" description="0: there is none; 1: indicative; 2: result"/>
      <type name="imbalanceSide" primitiveType="uint8" description="1 buy, 2 sell, 0 none"/>
      <ref name="price" type="Decimal8Null"/>
      <ref name="qty" type="WideDecimal8"/>
      <ref name="imbalanceQty" type="WideDecimal8"/>
      <type name="time" primitiveType="uint64" description="Nanoseconds since 1970-01-01 UTC"/>
    </composite>
    <enum name="View" encodingType="uint8" description="What can be had of an instrument beside its orders">
      <validValue name="Top">1</validValue>
      <validValue name="Depth">2</validValue>
      <validValue name="Statistics">3</validValue>
    </enum>
    <enum name="ReplayRefusal" encodingType="uint8" description="Why a request is not answered with messages">
      <validValue name="Unreadable">1</validValue>
      <validValue name="Channel">2</validValue>
      <validValue name="Epoch">3</validValue>
      <validValue name="Range">4</validValue>
      <validValue name="NotKept">5</validValue>
      <validValue name="TooMuch">6</validValue>
      <validValue name="Busy">7</validValue>
    </enum>
  </types>

  <sbe:message name="InstrumentDefinition" id="10" description="Sent when defined and again at every start">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="phase" id="2" type="Phase"/>
    <field name="symbol" id="3" type="Symbol"/>
    <field name="tickSize" id="4" type="Decimal8"/>
    <field name="lotSize" id="5" type="Decimal8"/>
    <field name="quantityMax" id="6" type="Decimal8"/>
    <field name="bands" id="7" type="BandPrices"/>
  </sbe:message>
  <sbe:message name="TradingStatus" id="11" description="Another phase">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="phase" id="2" type="Phase"/>
    <field name="reason" id="3" type="PhaseReason"/>
    <field name="seq" id="4" type="uint64" description="Log sequence of the cause"/>
  </sbe:message>
  <sbe:message name="PriceBands" id="12" description="Other bands: trades happen within low and high, both included; both bands are in them">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="seq" id="2" type="uint64"/>
    <field name="bands" id="3" type="BandPrices"/>
  </sbe:message>
  <sbe:message name="InstrumentDescription" id="13" description="The further terms of an instrument. Follows its definition and its TickBands, and is sent with each change">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="status" id="2" type="InstrumentStatus"/>
    <field name="partition" id="3" type="uint8" description="Where it trades; 0: the venue has only one"/>
    <field name="tickBands" id="4" type="uint8" description="Bands of its tick table; any further ones are gone"/>
    <field name="priceMin" id="5" type="Decimal8" description="Lowest price"/>
    <field name="priceMax" id="6" type="Decimal8" description="Highest price"/>
    <field name="notionalMin" id="7" type="Decimal8" description="Smallest price x quantity of an order; 0: no limit"/>
    <field name="notionalMax" id="8" type="Decimal8" description="Largest price x quantity of an order; 0: no limit"/>
    <field name="expiresAt" id="9" type="uint64" description="When it closes permanently, nanoseconds since 1970-01-01 UTC; 0: never"/>
    <field name="baseName" id="10" type="AssetName" description="What is bought and sold; empty: not held in accounts"/>
    <field name="quoteName" id="11" type="AssetName" description="What it is paid with; empty: as above"/>
    <field name="sequence" id="12" type="uint64" description="In a snapshot: as in the SnapshotBegin that follows; otherwise 0"/>
  </sbe:message>
  <sbe:message name="TickBand" id="14" description="From this price up to the next band, prices are multiples of this tick">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="band" id="2" type="uint8" description="Its place in the table, from 0"/>
    <field name="fromPrice" id="3" type="Decimal8"/>
    <field name="tickSize" id="4" type="Decimal8"/>
    <field name="sequence" id="5" type="uint64" description="In a snapshot: as in the SnapshotBegin that follows; otherwise 0"/>
  </sbe:message>
  <sbe:message name="OrderAdd" id="20" description="At the back of the queue at its price; its priority is rptSeq">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="side" id="2" type="Side"/>
    <field name="rptSeq" id="3" type="uint64" description="Counts the book messages of this instrument"/>
    <field name="seq" id="4" type="uint64" description="Log sequence of the cause"/>
    <field name="orderId" id="5" type="uint64"/>
    <field name="price" id="6" type="Decimal8"/>
    <field name="qty" id="7" type="Decimal8"/>
  </sbe:message>
  <sbe:message name="OrderReduce" id="21" description="Less quantity, same place in the queue">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="side" id="2" type="Side"/>
    <field name="rptSeq" id="3" type="uint64"/>
    <field name="seq" id="4" type="uint64"/>
    <field name="orderId" id="5" type="uint64"/>
    <field name="qty" id="6" type="Decimal8" description="What is left"/>
  </sbe:message>
  <sbe:message name="OrderDelete" id="22">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="side" id="2" type="Side"/>
    <field name="rptSeq" id="3" type="uint64"/>
    <field name="seq" id="4" type="uint64"/>
    <field name="orderId" id="5" type="uint64"/>
  </sbe:message>
  <sbe:message name="OrderExecute" id="23" description="A resting order traded; with nothing left it is gone">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="side" id="2" type="Side" description="Of the resting order; the aggressor is the other"/>
    <field name="rptSeq" id="3" type="uint64"/>
    <field name="seq" id="4" type="uint64"/>
    <field name="orderId" id="5" type="uint64"/>
    <field name="tradeId" id="6" type="uint64"/>
    <field name="price" id="7" type="Decimal8"/>
    <field name="qty" id="8" type="Decimal8"/>
    <field name="leavesQty" id="9" type="Decimal8" description="Of the resting order"/>
  </sbe:message>
  <sbe:message name="Trade" id="24" description="A trade of an order that is not shown; no book changes">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="aggressor" id="2" type="uint8" description="Side of the aggressor; 0: none, an auction"/>
    <field name="seq" id="3" type="uint64"/>
    <field name="tradeId" id="4" type="uint64"/>
    <field name="price" id="5" type="Decimal8"/>
    <field name="qty" id="6" type="Decimal8"/>
  </sbe:message>
  <sbe:message name="AuctionIndicative" id="25" description="What an auction would do now">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="imbalanceSide" id="2" type="uint8" description="1 buy, 2 sell, 0 none"/>
    <field name="seq" id="3" type="uint64"/>
    <field name="price" id="4" type="Decimal8Null" description="Absent: nothing would trade"/>
    <field name="qty" id="5" type="Decimal8" description="Would trade"/>
    <field name="imbalanceQty" id="6" type="Decimal8" description="Would be left at that price"/>
  </sbe:message>
  <sbe:message name="AuctionResult" id="26" description="What an auction did, after its trades">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="seq" id="2" type="uint64"/>
    <field name="price" id="3" type="Decimal8Null" description="Absent: nothing traded"/>
    <field name="qty" id="4" type="Decimal8"/>
  </sbe:message>
  <sbe:message name="AuctionTotals" id="31" description="Directly precedes an AuctionIndicative or AuctionResult with a quantity that exceeds 64 bits. That field then has 2^63 - 1">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="seq" id="2" type="uint64"/>
    <field name="qty" id="3" type="WideDecimal8" description="Has traded, or would trade"/>
    <field name="imbalanceQty" id="4" type="WideDecimal8" description="Would be left; 0 before a result"/>
  </sbe:message>
  <sbe:message name="TradeBust" id="27" description="A trade is taken back; the order book does not change">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="seq" id="2" type="uint64"/>
    <field name="tradeId" id="3" type="uint64"/>
    <field name="price" id="4" type="Decimal8" description="Of the trade"/>
    <field name="qty" id="5" type="Decimal8" description="Of the trade"/>
    <field name="tradeTime" id="6" type="uint64" description="When it traded, nanoseconds since 1970-01-01 UTC"/>
  </sbe:message>
  <sbe:message name="TradeSummary" id="28" description="What one incoming order trades at one price, ahead of these trades">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="aggressor" id="2" type="Side" description="Of the incoming order"/>
    <field name="seq" id="3" type="uint64"/>
    <field name="tradeId" id="4" type="uint64" description="Of the first trade; those after it count on"/>
    <field name="price" id="5" type="Decimal8"/>
    <field name="qty" id="6" type="Decimal8" description="Of all the trades"/>
    <field name="trades" id="7" type="uint16" description="OrderExecute and Trade messages that it sums up"/>
  </sbe:message>
  <sbe:message name="BookClear" id="29" description="All orders of an instrument are gone at once, without a trade">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="rptSeq" id="2" type="uint64"/>
    <field name="seq" id="3" type="uint64"/>
  </sbe:message>
  <sbe:message name="BookChecksum" id="30" description="The whole book of an instrument after rptSeq; docs/wire/feed.md has the sum">
    <field name="instrument" id="1" type="uint32"/>
    <field name="flags" id="20" type="FeedFlags"/>
    <field name="orders" id="2" type="uint32"/>
    <field name="rptSeq" id="3" type="uint64" description="Last book message included"/>
    <field name="checksum" id="4" type="uint64"/>
  </sbe:message>
  <sbe:message name="SnapshotBegin" id="40" description="One instrument's book follows">
    <field name="instrument" id="1" type="uint32"/>
    <field name="orders" id="2" type="uint32"/>
    <field name="rptSeq" id="3" type="uint64"/>
    <field name="sequence" id="4" type="uint64" description="Last message of the incremental channel that is included"/>
    <field name="seq" id="5" type="uint64" description="Log sequence"/>
    <field name="symbol" id="6" type="Symbol"/>
    <field name="tickSize" id="7" type="Decimal8"/>
    <field name="lotSize" id="8" type="Decimal8"/>
    <field name="quantityMax" id="9" type="Decimal8"/>
    <field name="phase" id="10" type="Phase"/>
    <field name="bands" id="11" type="BandPrices"/>
  </sbe:message>
  <sbe:message name="SnapshotOrder" id="41" description="In priority order: best price first, then the queue">
    <field name="instrument" id="1" type="uint32"/>
    <field name="side" id="2" type="Side"/>
    <field name="orderId" id="3" type="uint64"/>
    <field name="price" id="4" type="Decimal8"/>
    <field name="qty" id="5" type="Decimal8"/>
    <field name="priority" id="6" type="uint64" description="rptSeq at which it took its place"/>
  </sbe:message>
  <sbe:message name="SnapshotEnd" id="42">
    <field name="instrument" id="1" type="uint32"/>
    <field name="orders" id="2" type="uint32"/>
    <field name="rptSeq" id="3" type="uint64"/>
    <field name="checksum" id="4" type="uint64"/>
    <field name="cycle" id="5" type="uint32" description="Counts full cycles"/>
    <field name="lastOfCycle" id="6" type="uint8" description="1: every instrument has been sent"/>
  </sbe:message>
  <sbe:message name="SnapshotRecap" id="43" description="What the incremental channel has published beside the book. Directly precedes the SnapshotBegin of an instrument that has traded or changed its phase">
    <field name="instrument" id="1" type="uint32"/>
    <field name="sequence" id="2" type="uint64" description="As in SnapshotBegin"/>
    <field name="hasReason" id="3" type="uint8" description="0: the phase has never changed"/>
    <field name="reason" id="4" type="PhaseReason"/>
    <field name="tradeId" id="5" type="uint64" description="The last trade; 0: there is none, or it was busted"/>
    <field name="tradePrice" id="6" type="Decimal8"/>
    <field name="tradeQty" id="7" type="Decimal8"/>
    <field name="tradeTime" id="8" type="uint64" description="Nanoseconds since 1970-01-01 UTC"/>
    <field name="opening" id="9" type="AuctionRecap" description="Of opening and volatility auctions"/>
    <field name="closing" id="10" type="AuctionRecap"/>
  </sbe:message>
  <sbe:message name="ReplayRequest" id="50" description="For old messages: by UDP a few packets, by TCP any number, and what comes next">
    <field name="requestId" id="1" type="uint32" description="Given back with the answer"/>
    <field name="epoch" id="2" type="uint32" description="0: the one that holds"/>
    <field name="channel" id="3" type="uint16"/>
    <field name="from" id="4" type="uint64" description="First sequence; 0: the oldest kept; 2^64-1: the next to be told (TCP)"/>
    <field name="to" id="5" type="uint64" description="Last sequence; 2^64-1: no end, the live feed follows (TCP)"/>
  </sbe:message>
  <sbe:message name="ReplayReject" id="51" description="The request is not answered with messages">
    <field name="requestId" id="1" type="uint32"/>
    <field name="reason" id="2" type="ReplayRefusal"/>
    <field name="first" id="3" type="uint64" description="Oldest sequence kept"/>
    <field name="next" id="4" type="uint64" description="Sequence of the next message to be told"/>
  </sbe:message>
  <sbe:message name="ReplayBegin" id="52" description="TCP: the messages asked for follow">
    <field name="requestId" id="1" type="uint32"/>
    <field name="from" id="2" type="uint64" description="First that will be sent"/>
    <field name="to" id="3" type="uint64" description="As asked"/>
  </sbe:message>
  <sbe:message name="ReplayEnd" id="53" description="TCP: all that was asked for has been sent; another request may come">
    <field name="requestId" id="1" type="uint32"/>
    <field name="next" id="2" type="uint64" description="First sequence that was not sent"/>
  </sbe:message>
  <sbe:message name="SlowConsumer" id="54" description="TCP: take what is sent, or be cut off">
    <field name="next" id="1" type="uint64" description="First sequence that was not sent"/>
    <field name="leftMs" id="2" type="uint32" description="Time that is left; 0: cut off now"/>
  </sbe:message>
  <sbe:message name="LeaseRequest" id="55" description="UDP: send the lines to where this comes from, for a while">
    <field name="requestId" id="1" type="uint32"/>
    <field name="epoch" id="2" type="uint32" description="0: the one that holds"/>
    <field name="seconds" id="3" type="uint16" description="For how long; 0: no more"/>
    <field name="token" id="4" type="uint64" description="From the last Lease; 0: none yet"/>
  </sbe:message>
  <sbe:message name="Lease" id="56" description="Answer to a LeaseRequest">
    <field name="requestId" id="1" type="uint32"/>
    <field name="seconds" id="2" type="uint16" description="For how long from now; 0: no lease. Ask again with the token"/>
    <field name="token" id="3" type="uint64"/>
    <field name="next" id="4" type="uint64" description="Sequence of the next message to be told"/>
  </sbe:message>
  <sbe:message name="ViewRequest" id="60" description="TCP: tell me how this looks, at most so often">
    <field name="requestId" id="1" type="uint32"/>
    <field name="epoch" id="2" type="uint32" description="0: the one that holds"/>
    <field name="view" id="3" type="View"/>
    <field name="instrument" id="4" type="uint32" description="0: all"/>
    <field name="intervalMs" id="5" type="uint32" description="0: after every change that the venue has got to"/>
  </sbe:message>
  <sbe:message name="TopOfBook" id="61" description="Best prices, conflated; absent prices: nothing rests there">
    <field name="instrument" id="1" type="uint32"/>
    <field name="phase" id="2" type="Phase"/>
    <field name="from" id="3" type="uint64" description="First message of the full channel that the one before did not include"/>
    <field name="to" id="4" type="uint64" description="Last message of the full channel that is included"/>
    <field name="bid" id="5" type="Level"/>
    <field name="ask" id="6" type="Level"/>
    <field name="lastPrice" id="7" type="Decimal8Null" description="Of the last trade of the day"/>
    <field name="lastQty" id="8" type="Decimal8"/>
  </sbe:message>
  <sbe:message name="BookDepth" id="62" description="Ten best prices of both sides, conflated, each time all of them">
    <field name="instrument" id="1" type="uint32"/>
    <field name="phase" id="2" type="Phase"/>
    <field name="from" id="3" type="uint64"/>
    <field name="to" id="4" type="uint64"/>
    <field name="bid1" id="11" type="Level"/>
    <field name="bid2" id="12" type="Level"/>
    <field name="bid3" id="13" type="Level"/>
    <field name="bid4" id="14" type="Level"/>
    <field name="bid5" id="15" type="Level"/>
    <field name="bid6" id="16" type="Level"/>
    <field name="bid7" id="17" type="Level"/>
    <field name="bid8" id="18" type="Level"/>
    <field name="bid9" id="19" type="Level"/>
    <field name="bid10" id="20" type="Level"/>
    <field name="ask1" id="21" type="Level"/>
    <field name="ask2" id="22" type="Level"/>
    <field name="ask3" id="23" type="Level"/>
    <field name="ask4" id="24" type="Level"/>
    <field name="ask5" id="25" type="Level"/>
    <field name="ask6" id="26" type="Level"/>
    <field name="ask7" id="27" type="Level"/>
    <field name="ask8" id="28" type="Level"/>
    <field name="ask9" id="29" type="Level"/>
    <field name="ask10" id="30" type="Level"/>
  </sbe:message>
  <sbe:message name="Statistics" id="63" description="Of a day that ends at the venue's day_end">
    <field name="instrument" id="1" type="uint32"/>
    <field name="from" id="2" type="uint64"/>
    <field name="to" id="3" type="uint64"/>
    <field name="dayEnd" id="4" type="uint64" description="When the day ends or has ended; nanoseconds since 1970-01-01 UTC"/>
    <field name="open" id="5" type="Decimal8Null"/>
    <field name="high" id="6" type="Decimal8Null"/>
    <field name="low" id="7" type="Decimal8Null"/>
    <field name="last" id="8" type="Decimal8Null" description="The close, once the day has ended"/>
    <field name="vwap" id="9" type="Decimal8Null" description="turnover / volume, rounded half up"/>
    <field name="volume" id="10" type="Decimal8"/>
    <field name="turnoverHigh" id="11" type="uint64" description="Sum of price x quantity, exact: turnoverHigh x 2^64 + turnoverLow, x 10^-16"/>
    <field name="turnoverLow" id="12" type="uint64"/>
    <field name="trades" id="13" type="uint64"/>
    <field name="openInterest" id="14" type="Decimal8Null" description="Absent: not kept"/>
  </sbe:message>
  <sbe:message name="ExactTotal" id="64" description="Precedes a view, for each of its quantities that exceeds 64 bits. That field then has 2^63 - 1">
    <field name="instrument" id="1" type="uint32"/>
    <field name="fieldId" id="2" type="uint32" description="Id of the level or volume in the view"/>
    <field name="total" id="3" type="WideDecimal8"/>
  </sbe:message>
</sbe:messageSchema>
