<?xml version="1.0" encoding="UTF-8"?>
<!-- The log: commands of a partition, batch headers on disk, and the heads and session events of the
     outboxes. Every command is an SBE message whose first field is `head`; a ring slot, a journal record
     and a replicated entry are the same bytes, zero-padded to a multiple of 64. See docs/wire/journal.md. -->
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="journal" id="3" version="0"
    semanticVersion="1.0" byteOrder="littleEndian" description="Commands and events of a partition">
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
    <composite name="WideDecimal8" description="An amount of 128 bits: (high x 2^64 + low) x 10^-8, exact">
      <type name="low" primitiveType="uint64"/>
      <type name="high" primitiveType="int64"/>
    </composite>
    <type name="AssetName" primitiveType="char" length="24" description="Full name of an asset, NUL padded"/>
    <type name="CompId" primitiveType="char" length="24" description="CompID of a client, NUL padded"/>
    <type name="Symbol" primitiveType="char" length="16" description="Symbol (55), NUL padded"/>
    <type name="ClOrdId" primitiveType="char" length="36" description="ClOrdID (11), 1 to 36 printable bytes, NUL padded"/>
    <type name="Account" primitiveType="char" length="16" description="Account (1), NUL padded; empty: the session's own"/>
    <type name="Asset" primitiveType="char" length="8" description="Currency or other asset, NUL padded; empty: none"/>
    <type name="FeeName" primitiveType="char" length="16" description="A fee plan or fee group, NUL padded; empty: the default"/>
    <type name="TestReqId" primitiveType="char" length="64" description="TestReqID (112), NUL padded"/>
    <type name="MsgType" primitiveType="char" length="8" description="MsgType (35), NUL padded"/>
    <type name="AdminText" primitiveType="char" length="64" description="A request id or author, NUL padded"/>
    <type name="LedgerReference" primitiveType="char" length="128" description="NUL padded"/>
    <type name="HostName" primitiveType="char" length="24" description="Name of a host in the configuration, NUL padded"/>
    <type name="HostAddress" primitiveType="char" length="64" description="Host and port of its log stream, NUL padded"/>
    <type name="Time" primitiveType="uint64" description="Nanoseconds since 1970-01-01 UTC"/>
    <type name="RefTag" primitiveType="int32" presence="optional" nullValue="-2147483648" description="RefTagID (371): any number a client may take for a tag"/>
    <composite name="Route" description="A third party behind one end of a session: CompID, SubID, LocationID, NUL padded; FIX 4.4 vol. 1, Third party routing">
      <type name="compId" primitiveType="char" length="24"/>
      <type name="subId" primitiveType="char" length="24"/>
      <type name="locationId" primitiveType="char" length="24"/>
    </composite>

    <composite name="CommandHead" description="The 40 bytes after the message header of every command">
      <type name="length" primitiveType="uint16" description="Bytes of the whole slot, a multiple of 64"/>
      <ref name="flags" type="CommandFlags"/>
      <ref name="verdict" type="Verdict"/>
      <type name="reason" primitiveType="uint8" description="373 of a session reject, 380 of a business reject"/>
      <type name="unused" primitiveType="uint16" description="Offset of the command's first extension in its slot; 0: it has none"/>
      <type name="session" primitiveType="uint32"/>
      <type name="gateway" primitiveType="uint16" description="With slot and connGeneration: the connection"/>
      <type name="slot" primitiveType="uint16"/>
      <type name="connGeneration" primitiveType="uint32"/>
      <type name="msgSeqNum" primitiveType="uint64" description="MsgSeqNum (34) as received"/>
      <type name="received" primitiveType="uint64" description="When the gateway had the bytes: data, never order"/>
      <type name="reserved" primitiveType="uint32" description="Session for which this one sends the request; 0: for itself; 2^31 + n: the customer with account number n. Readers of the log know it by this name"/>
    </composite>

    <composite name="EventHead" description="The 56 bytes in front of every event; with the SBE message that follows it is a slot of the event ring, and what an outbox keeps">
      <type name="length" primitiveType="uint16" description="Bytes of head and message"/>
      <ref name="kind" type="EventKind"/>
      <ref name="flags" type="EventFlags"/>
      <type name="session" primitiveType="uint32" description="Session of a report; instrument of a market event"/>
      <type name="gateway" primitiveType="uint16" description="With slot and connGeneration: the connection that was bound at apply"/>
      <type name="slot" primitiveType="uint16"/>
      <type name="connGeneration" primitiveType="uint32" description="0: none was bound"/>
      <type name="number" primitiveType="uint64" description="MsgSeqNum of a report, feed sequence of a market event, 0 otherwise"/>
      <type name="generation" primitiveType="uint32" description="Numbering generation of the session"/>
      <type name="crc" primitiveType="uint32" description="In an outbox: checksum; in the ring: 0"/>
      <type name="seq" primitiveType="uint64" description="Log sequence of the command that caused it"/>
      <type name="time" primitiveType="uint64" description="Time of the batch that caused it"/>
      <type name="received" primitiveType="uint64" description="When a gateway had the bytes that caused it; 0: no client did"/>
    </composite>

    <composite name="BatchHeader" description="In front of every batch in the log; the batch starts on a sector of 512 bytes">
      <type name="magic" primitiveType="uint32" description="0x42475250, PRGB"/>
      <type name="version" primitiveType="uint16" description="Of this layout"/>
      <type name="rulesVersion" primitiveType="uint16" description="Newest rules that a program must know to apply it"/>
      <type name="partition" primitiveType="uint32"/>
      <type name="count" primitiveType="uint32" description="Commands in the batch, at least 1"/>
      <type name="term" primitiveType="uint64"/>
      <type name="firstSeq" primitiveType="uint64"/>
      <type name="time" primitiveType="uint64"/>
      <type name="durableSeq" primitiveType="uint64" description="Last sequence known durable when this was written"/>
      <type name="length" primitiveType="uint32" description="Bytes of commands that follow"/>
      <type name="crc" primitiveType="uint32" description="CRC32C of header (this field zero) and commands"/>
      <type name="chain" primitiveType="uint32" description="crc of the batch before"/>
      <type name="position" primitiveType="uint32" description="Where in the log it begins, in sectors (version 2: in pages of 4 KiB); wraps"/>
    </composite>

    <enum name="Verdict" encodingType="uint8" description="What the gateway's checks of a message say">
      <validValue name="Fine">0</validValue>
      <validValue name="SessionReject" description="Reject (3) with reason and refTag">1</validValue>
      <validValue name="BusinessReject" description="BusinessMessageReject (j) with reason">2</validValue>
      <validValue name="Throttled" description="Above the session's soft rate">3</validValue>
      <validValue name="Fatal" description="Reject (3) with reason and refTag, then Logout">4</validValue>
      <validValue name="OtherVersion" description="BeginString (8) is not this session's: Logout">5</validValue>
    </enum>
    <enum name="EventKind" encodingType="uint8">
      <validValue name="Report" description="Numbered message of a session">1</validValue>
      <validValue name="Control" description="For the gateway only, never stored">2</validValue>
      <validValue name="Market" description="Public: one message of the feed">3</validValue>
    </enum>
    <enum name="DueWhat" encodingType="uint8" description="What only time causes on a connection">
      <validValue name="Heartbeat" description="Nothing sent for HeartBtInt">1</validValue>
      <validValue name="Silence" description="Nothing heard for HeartBtInt and a grace">2</validValue>
    </enum>
    <enum name="DisconnectReason" encodingType="uint8">
      <validValue name="PeerClosed">1</validValue>
      <validValue name="TransportError">2</validValue>
      <validValue name="FramingLost">3</validValue>
      <validValue name="SlowReader">4</validValue>
      <validValue name="VenueStops">5</validValue>
      <validValue name="BadFirstMessage">6</validValue>
      <validValue name="Closed" description="The engine said so">7</validValue>
    </enum>
    <enum name="Protocol" encodingType="uint8">
      <validValue name="Fix44">1</validValue>
      <validValue name="Sbe">2</validValue>
    </enum>
    <enum name="CancelOnDisconnect" encodingType="uint8">
      <validValue name="No">0</validValue>
      <validValue name="Session" description="All open orders of the session, once the grace is over">1</validValue>
    </enum>
    <enum name="LogoutReason" encodingType="uint8" description="Text (58) of a Logout; docs/fix/reasons.md lists the texts">
      <validValue name="Answer" description="The client asked; no text">0</validValue>
      <validValue name="MsgSeqNumTooLow">1</validValue>
      <validValue name="NextExpectedTooHigh" description="789 beyond what the venue has said">2</validValue>
      <validValue name="ResendRepeated">3</validValue>
      <validValue name="VenueStops">4</validValue>
      <validValue name="BadMessage" description="A Reject said what was wrong">5</validValue>
      <validValue name="ResetNeedsOne" description="141=Y with 34 other than 1">6</validValue>
      <validValue name="HeartBtIntOutOfRange">7</validValue>
      <validValue name="AlreadyLoggedOn">8</validValue>
      <validValue name="SlowReader">9</validValue>
      <validValue name="OtherVersion" description="BeginString (8) is not this session's">10</validValue>
      <validValue name="OutsideHours" description="A Logon outside of the session's hours">11</validValue>
      <validValue name="HoursOver" description="The session's hours end">12</validValue>
      <validValue name="DeadManOutOfRange" description="A dead-man timer that the venue does not take">13</validValue>
      <validValue name="InvalidLogon" description="The secret is right, a field is not: expected has the tag, received SessionRejectReason (373)">14</validValue>
      <validValue name="MessagesMissing" description="The client did not send them again: the first is in expected, the last in received">15</validValue>
      <validValue name="Operator" description="The operator has disconnected the session">16</validValue>
      <validValue name="VersionChanged" description="Another FIX version without a sequence reset">17</validValue>
    </enum>
    <enum name="CloseWhy" encodingType="uint8">
      <validValue name="LoggedOut">1</validValue>
      <validValue name="Refused">2</validValue>
      <validValue name="NoAnswer">3</validValue>
      <validValue name="PeerGone" description="The log has seen the end of it: everything before has been told">4</validValue>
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
      <validValue name="MarketIfTouched" description="J: a stop in the other direction, such as take-profit; market once triggered">6</validValue>
      <validValue name="LimitIfTouched" description="J with Price (44): the same, limit once triggered">7</validValue>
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
    <enum name="SelfTrade" encodingType="uint8" description="What happens when an order meets one of its own">
      <validValue name="SessionDefault">0</validValue>
      <validValue name="Allow" description="They trade">1</validValue>
      <validValue name="CancelNewest">2</validValue>
      <validValue name="CancelOldest">3</validValue>
      <validValue name="CancelBoth">4</validValue>
      <validValue name="Decrement" description="Both lose the smaller quantity; nothing trades">5</validValue>
    </enum>
    <enum name="SelfTradeScope" encodingType="uint8" description="Who is one and the same">
      <validValue name="Account">0</validValue>
      <validValue name="User">1</validValue>
      <validValue name="Firm">2</validValue>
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
    <enum name="Allocation" encodingType="uint8" description="How a price shares out what trades there">
      <validValue name="PriceTime">0</validValue>
      <validValue name="ProRata">1</validValue>
    </enum>
    <enum name="BandAction" encodingType="uint8" description="What happens when a trade would leave a price band">
      <validValue name="Reject">0</validValue>
      <validValue name="Auction" description="Volatility auction">1</validValue>
    </enum>
    <enum name="MassActionType" encodingType="uint8" description="MassActionType of a mass action">
      <validValue name="Cancel">1</validValue>
      <validValue name="Block" description="New orders and replaces are refused">2</validValue>
      <validValue name="Kill" description="Block and cancel">3</validValue>
      <validValue name="Unblock">4</validValue>
    </enum>
    <enum name="MassActionScope" encodingType="uint8" description="Whose orders">
      <validValue name="Session">1</validValue>
      <validValue name="User">2</validValue>
      <validValue name="Account">3</validValue>
      <validValue name="Firm">4</validValue>
      <validValue name="Everyone" description="Operator only">5</validValue>
    </enum>
    <enum name="AdminResult" encodingType="uint8" description="What became of an operator command">
      <validValue name="Done">0</validValue>
      <validValue name="UnknownInstrument">1</validValue>
      <validValue name="UnknownAccount">2</validValue>
      <validValue name="UnknownFirm">3</validValue>
      <validValue name="UnknownAsset">4</validValue>
      <validValue name="InsufficientBalance">5</validValue>
      <validValue name="OutOfRange">6</validValue>
      <validValue name="CapacityReached">7</validValue>
      <validValue name="InUse" description="Living state cannot take it">8</validValue>
      <validValue name="UnknownTrade" description="None, too long ago, or taken back before">9</validValue>
      <validValue name="UnknownSession">10</validValue>
      <validValue name="NotActive" description="The instrument, asset, account or firm is suspended or closed">11</validValue>
      <validValue name="Invalid" description="Validation rejected the request">12</validValue>
      <validValue name="NotFound">13</validValue>
      <validValue name="AlreadyExists">14</validValue>
      <validValue name="Skipped" description="Its request is a duplicate, or an earlier step failed">15</validValue>
      <validValue name="RequestIdReused" description="The request id was used with other content">16</validValue>
      <validValue name="InProgress" description="The first request with this id has not finished">17</validValue>
      <validValue name="Interrupted" description="The leader failed before it had logged all steps">18</validValue>
      <validValue name="AlreadyBooked" description="The same ledger entry was booked before">19</validValue>
      <validValue name="ReferenceReused" description="The reference was booked with other content">20</validValue>
      <validValue name="UnknownHold" description="The account has no such hold in this asset">21</validValue>
      <validValue name="Forbidden" description="The role of the author does not permit it">22</validValue>
      <validValue name="InDebt" description="The account has a negative balance">23</validValue>
    </enum>
    <enum name="EntityKind" encodingType="uint8" description="What a StatusSet names">
      <validValue name="Instrument">0</validValue>
      <validValue name="Asset">1</validValue>
      <validValue name="Firm">2</validValue>
      <validValue name="Account">3</validValue>
      <validValue name="Session">4</validValue>
    </enum>
    <enum name="EntityStatus" encodingType="uint8" description="Lifecycle state of reference data">
      <validValue name="Active">0</validValue>
      <validValue name="Suspended">1</validValue>
      <validValue name="Closed">2</validValue>
    </enum>
    <enum name="LedgerKind" encodingType="uint8" description="Kind of a ledger entry">
      <validValue name="Deposit">0</validValue>
      <validValue name="Withdrawal">1</validValue>
      <validValue name="Transfer">2</validValue>
      <validValue name="Hold">3</validValue>
      <validValue name="Release">4</validValue>
      <validValue name="FeePayout">5</validValue>
    </enum>
    <enum name="SessionAction" encodingType="uint8" description="What a SessionControl does">
      <validValue name="Disconnect">0</validValue>
      <validValue name="Revoke" description="Also refuses logons that were received before">1</validValue>
      <validValue name="SetSequence" description="Also sets sequence numbers">2</validValue>
    </enum>
    <set name="OrderTerms" encodingType="uint32" description="What an order may be, one bit for each type (40), time in force (59) and condition">
      <choice name="Market">0</choice>
      <choice name="Limit">1</choice>
      <choice name="Stop">2</choice>
      <choice name="StopLimit">3</choice>
      <choice name="MarketToLimit">4</choice>
      <choice name="MarketIfTouched">5</choice>
      <choice name="LimitIfTouched">6</choice>
      <choice name="Day">8</choice>
      <choice name="GoodTillCancel">9</choice>
      <choice name="AtTheOpening">10</choice>
      <choice name="ImmediateOrCancel">11</choice>
      <choice name="FillOrKill">12</choice>
      <choice name="GoodTillDate">14</choice>
      <choice name="AtTheClose">15</choice>
      <choice name="PostOnly">16</choice>
      <choice name="PostOnlySlide">17</choice>
      <choice name="AllOrNone">18</choice>
      <choice name="Hidden">19</choice>
      <choice name="Iceberg">20</choice>
      <choice name="MinQty">21</choice>
    </set>
    <composite name="InstrumentSet" description="512 instruments in the order of their numbers, a bit each; the first is bit 0 of word0">
      <type name="word0" primitiveType="uint64"/>
      <type name="word1" primitiveType="uint64"/>
      <type name="word2" primitiveType="uint64"/>
      <type name="word3" primitiveType="uint64"/>
      <type name="word4" primitiveType="uint64"/>
      <type name="word5" primitiveType="uint64"/>
      <type name="word6" primitiveType="uint64"/>
      <type name="word7" primitiveType="uint64"/>
    </composite>
    <enum name="ListType" encodingType="uint8" description="ContingencyType (1385) of an order list">
      <validValue name="OneCancelsOther" description="Two orders">1</validValue>
      <validValue name="OneTriggersOther" description="An entry, and one or two exits that wait for it">2</validValue>
    </enum>
    <enum name="AccountPart" encodingType="uint8" description="What is asked about an account">
      <validValue name="Positions">0</validValue>
      <validValue name="Balances">1</validValue>
      <validValue name="Trades" description="Of the trading day">2</validValue>
      <validValue name="PositionsSubscribe" description="Positions now, and each one again when it changes, while the client is connected">3</validValue>
      <validValue name="BalancesSubscribe" description="Balances in the same way">4</validValue>
      <validValue name="PositionsUnsubscribe">5</validValue>
      <validValue name="BalancesUnsubscribe">6</validValue>
    </enum>
    <enum name="HostPart" encodingType="uint8" description="What a host of the cluster does">
      <validValue name="Voter" description="Counts for the majority and can lead">0</validValue>
      <validValue name="Removed">1</validValue>
      <validValue name="Learner" description="Gets the log and does not count">2</validValue>
    </enum>
    <enum name="Boolean" encodingType="uint8">
      <validValue name="False">0</validValue>
      <validValue name="True">1</validValue>
    </enum>
    <enum name="CancelOnDisconnectType" encodingType="uint8" description="When all open orders of the session are cancelled">
      <validValue name="Never">0</validValue>
      <validValue name="Disconnect" description="The connection ended without a Terminate">1</validValue>
      <validValue name="Terminate" description="A Terminate ended it">2</validValue>
      <validValue name="Both">3</validValue>
    </enum>
    <set name="CommandFlags" encodingType="uint16">
      <choice name="PossDup" description="43=Y">0</choice>
      <choice name="PossResend" description="97=Y">1</choice>
      <choice name="OnBehalfOf" description="The last 24 bytes of the slot are OnBehalfOfCompID (115), NUL padded; of a Refused, see there">2</choice>
      <choice name="OnBehalfOfRoute" description="Since rules 16, with OnBehalfOf: the 48 bytes before those are OnBehalfOfSubID (116) and OnBehalfOfLocationID (144)">3</choice>
      <choice name="Repeated" description="Since rules 16, from a link: the SBE request has a number that was used">4</choice>
      <choice name="Counts" description="Since rules 16, from a link: the response is the number of positions">5</choice>
      <choice name="Moves" description="Since rules 17, of a LinkCredit: it changes no booked balance">6</choice>
      <choice name="InRecovery" description="Since rules 18, from a link: partition 1 is in recovery, so the order must not enter">7</choice>
    </set>
    <set name="EventFlags" encodingType="uint8">
      <choice name="Admin" description="Replaced by a gap fill when resent">0</choice>
      <choice name="PossResend" description="97=Y: the state of an order, told again">1</choice>
      <choice name="SingleStatus" description="FIX clients only: massStatusReqId is the OrdStatusReqID (790) of a request for one order">2</choice>
      <choice name="FeeInBase" description="The fee of this trade is in the base asset">3</choice>
    </set>
    <set name="PartyRoles" encodingType="uint8" description="Parties that an order names, by PartyRole (452)">
      <choice name="ExecutingFirm" description="452=1">0</choice>
      <choice name="OriginationTrader" description="452=11">1</choice>
      <choice name="ExecutingTrader" description="452=12">2</choice>
      <choice name="CustomerAccount" description="452=24">3</choice>
      <choice name="EnteringTrader" description="452=36">4</choice>
    </set>
    <type name="LongText" primitiveType="char" length="160" description="NUL padded"/>
    <composite name="BalanceName" description="A balance or a limit, as all partitions know it">
      <type name="firm" primitiveType="uint32"/>
      <ref name="account" type="Account"/>
      <ref name="asset" type="Asset" description="Its code in the partition that has named it"/>
      <ref name="assetName" type="AssetName"/>
      <type name="kind" primitiveType="uint8" description="0: funds; 1, 2: open orders and open notional of the account; 3, 4: those of the firm"/>
    </composite>
    <type name="AnnotationBytes" primitiveType="uint8" length="117" description="FIX fields, each a code from 128 on and its text; zero padded"/>
    <type name="PackedDetails" primitiveType="uint8" length="188" description="See docs/wire/journal.md"/>
    <enum name="FixVersion" encodingType="uint8" description="Version of the messages of a FIX session">
      <validValue name="Fix44">0</validValue>
      <validValue name="Fix42">1</validValue>
      <validValue name="Fix50Sp2">2</validValue>
    </enum>
    <enum name="FieldFault" encodingType="uint8" description="Why a field rejects its request">
      <validValue name="None">0</validValue>
      <validValue name="Unsupported">1</validValue>
      <validValue name="UnsupportedValue">2</validValue>
      <validValue name="Missing">3</validValue>
      <validValue name="TooLong">4</validValue>
      <validValue name="Inexact" description="A number that is too large or has too many decimals">5</validValue>
      <validValue name="Conflict" description="It contradicts another field">6</validValue>
      <validValue name="NotChangeable">7</validValue>
      <validValue name="Past">8</validValue>
      <validValue name="Unknown">9</validValue>
      <validValue name="TooMany" description="It names too many orders or quotes">10</validValue>
      <validValue name="OtherOrder" description="The field is in another order of the list">11</validValue>
    </enum>
    <composite name="Objection" description="The field for which a request is rejected">
      <type name="tag" primitiveType="uint16" description="0: there is none"/>
      <ref name="fault" type="FieldFault"/>
    </composite>
    <set name="Notation" encodingType="uint8" description="How a client wrote an order; reports repeat it">
      <choice name="Pegged" description="A trailing stop as OrdType (40) P">0</choice>
      <choice name="TrailingInstruction" description="With ExecInst (18) a">1</choice>
      <choice name="NegativeOffset">2</choice>
      <choice name="SymbolAsId" description="SecurityID (48) is the symbol">3</choice>
      <choice name="NumberAsId" description="SecurityID (48) is the instrument's number">4</choice>
    </set>
    <enum name="RequestKind" encodingType="uint8" description="Tells requests apart that share a command">
      <validValue name="Plain">0</validValue>
      <validValue name="Subscribe">1</validValue>
      <validValue name="Unsubscribe">2</validValue>
      <validValue name="SecurityDefinition">3</validValue>
      <validValue name="SecurityStatus">4</validValue>
      <validValue name="TradingSessionStatus">5</validValue>
      <validValue name="SingleQuote">6</validValue>
      <validValue name="QuoteCancel">7</validValue>
    </enum>
    <enum name="ApprovalControl" encodingType="uint8" description="A setting that makes commands wait for a second key">
      <validValue name="Amount">0</validValue>
      <validValue name="DailySum">1</validValue>
      <validValue name="Busts">2</validValue>
    </enum>
    <enum name="Acknowledge" encodingType="uint8" description="Which quotes get a QuoteAck">
      <validValue name="All">0</validValue>
      <validValue name="Rejected">1</validValue>
      <validValue name="None">2</validValue>
    </enum>
    <composite name="ListedOrder" description="One order of a ListStatus">
      <ref name="clOrdId" type="ClOrdId"/>
      <ref name="orderQty" type="Decimal8"/>
      <ref name="cumQty" type="Decimal8"/>
      <ref name="avgPx" type="Decimal8"/>
      <type name="ordStatus" primitiveType="uint8" description="OrdStatus (39); 0: no order"/>
    </composite>
    <composite name="AuctionRecap" description="The last AuctionIndicative or AuctionResult of one kind of auction">
      <type name="state" primitiveType="uint8" description="0: there is none; 1: indicative; 2: result"/>
      <type name="imbalanceSide" primitiveType="uint8" description="1 buy, 2 sell, 0 none"/>
      <ref name="price" type="Decimal8Null"/>
      <ref name="qty" type="WideDecimal8"/>
      <ref name="imbalanceQty" type="WideDecimal8"/>
      <type name="time" primitiveType="uint64" description="Nanoseconds since 1970-01-01 UTC"/>
    </composite>
  </types>

  <!-- 1-9: the term and the wished exchange -->
  <sbe:message name="TermStarted" id="1" description="First command of every process start and of every term: unbinds all connections">
    <field name="head" id="1" type="CommandHead"/>
    <field name="term" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="VenueDefine" id="2" description="What holds for the whole partition">
    <field name="head" id="1" type="CommandHead"/>
    <field name="dayEndNs" id="2" type="uint64" description="Nanoseconds after midnight UTC at which DAY orders expire"/>
    <field name="heartbeatMinS" id="3" type="uint32"/>
    <field name="heartbeatMaxS" id="4" type="uint32"/>
    <field name="sessionsMax" id="5" type="uint32" description="Sizes decide rejects, so they are in the log; 0: as they are"/>
    <field name="instrumentsMax" id="6" type="uint32"/>
    <field name="ordersMax" id="7" type="uint32" description="Open orders"/>
    <field name="pagesMax" id="8" type="uint32" description="Pages of 64 neighbouring prices over all books"/>
    <field name="accountsMax" id="9" type="uint32"/>
    <field name="assetsMax" id="10" type="uint32"/>
    <field name="deadManMinMs" id="11" type="uint32" description="Shortest dead-man timer"/>
    <field name="deadManMaxMs" id="12" type="uint32" description="Longest; 0: there are none"/>
    <field name="icebergSlicesMax" id="13" type="uint32" description="Most slices of an iceberg order; 0: 10000. Ignored before rules 7"/>
    <field name="fillsMax" id="14" type="uint32" description="Since rules 8: most fills of an arriving order; 0: 10000"/>
    <field name="trailingStopsMax" id="15" type="uint32" description="Since rules 8: open trailing stops; 0: 100000"/>
    <field name="reservePercent" id="16" type="uint32" description="Since rules 8: share of orders, price pages and trailing stops that is kept for accounts that hold few"/>
    <field name="sliceSteps" id="17" type="uint32" description="Since rules 8: steps of long work in one slice; 0: 512"/>
    <field name="tradesKept" id="18" type="uint32" description="Since rules 12: trades that can be busted and requested; 0: 16384"/>
  </sbe:message>
  <sbe:message name="InstrumentDefine" id="3" description="A new instrument, or other rules for a known one">
    <field name="head" id="1" type="CommandHead"/>
    <field name="symbol" id="2" type="Symbol"/>
    <field name="tickSize" id="3" type="Decimal8"/>
    <field name="lotSize" id="4" type="Decimal8"/>
    <field name="quantityMax" id="5" type="Decimal8" description="Largest OrderQty"/>
    <field name="priceMax" id="6" type="Decimal8" description="Highest price"/>
    <field name="notionalMax" id="7" type="Decimal8" description="Largest price x quantity of an order; 0: no limit"/>
    <field name="baseAsset" id="8" type="Asset" description="What is bought and sold; empty: no balances"/>
    <field name="quote" id="9" type="Asset" description="What it is paid with"/>
    <field name="referencePrice" id="10" type="Decimal8" description="At definition; 0: none yet"/>
    <field name="staticBandBps" id="11" type="uint32" description="Around the reference price, in 1/10000; 0: none"/>
    <field name="dynamicBandBps" id="12" type="uint32" description="Around the last trade; 0: none"/>
    <field name="collarBps" id="13" type="uint32" description="How far through the best opposite price a limit may be; 0: any"/>
    <field name="protectionBps" id="14" type="uint32" description="How far a market order goes from the best opposite price; 0: any"/>
    <field name="volatilityAuctionMs" id="15" type="uint32"/>
    <field name="indicativeMs" id="16" type="uint32" description="Between two indicative prices; 0: none"/>
    <field name="topOrderPercent" id="17" type="uint16" description="Pro-rata: share of the oldest order, 0 to 100"/>
    <field name="minimumLots" id="18" type="uint32" description="Pro-rata: smaller shares are 0"/>
    <field name="allocation" id="19" type="Allocation"/>
    <field name="bandAction" id="20" type="BandAction"/>
    <field name="replaceLosesPlace" id="21" type="Boolean" description="Every replace goes to the back"/>
    <field name="phase" id="22" type="Phase" description="At definition"/>
    <field name="ticksBelow" id="23" type="uint32" description="Since rules 6: prices below one tick. 1: the lowest one is 0; more: some are negative"/>
    <field name="notionalMin" id="24" type="Decimal8" description="Since rules 8: smallest price x quantity of an order; 0: no limit"/>
    <field name="icebergCountsFills" id="25" type="Boolean" description="Since rules 13: what an iceberg has traded when it enters the book comes out of its shown part"/>
    <field name="partition" id="26" type="uint8" description="Since rules 16: the partition in which a new instrument trades; 0: the first"/>
  </sbe:message>
  <sbe:message name="SessionDefine" id="4">
    <field name="head" id="1" type="CommandHead"/>
    <field name="compId" id="2" type="CompId"/>
    <field name="account" id="3" type="Account" description="For orders that name none"/>
    <field name="user" id="4" type="uint32"/>
    <field name="firm" id="5" type="uint32" description="0: a firm of its own"/>
    <field name="graceMs" id="6" type="uint32" description="Between a lost connection and the cancels"/>
    <field name="protocol" id="7" type="Protocol"/>
    <field name="cancelOnDisconnect" id="8" type="CancelOnDisconnect"/>
    <field name="selfTrade" id="9" type="SelfTrade" description="For orders that do not say"/>
    <field name="selfTradeScope" id="10" type="SelfTradeScope"/>
    <field name="dropCopy" id="11" type="Boolean" description="It enters nothing, and is told what its firm's other sessions are told of their orders"/>
    <field name="hours" id="12" type="uint32" description="1 to 16: it may be logged on in these hours only; 0: always"/>
    <field name="keepOnLogout" id="13" type="Boolean" description="cancelOnDisconnect does not hold after a Logout of the client"/>
    <field name="customers" id="14" type="Boolean" description="Since rules 12: it carries the orders of its firm's customers, and stores no messages"/>
    <field name="isDirect" id="15" type="Boolean" description="Since rules 16: it logs on at any partition, and covers only that one"/>
    <field name="keepGoodTill" id="16" type="Boolean" description="Since rules 17: cancel on disconnect spares good-till-cancel and good-till-date orders"/>
  </sbe:message>

  <sbe:message name="Tick" id="5" description="Advances time. Since rules 8 it also runs one slice of unfinished work">
    <field name="head" id="1" type="CommandHead"/>
  </sbe:message>
  <sbe:message name="TermReady" id="6" description="The exchange is as wished: clients may come">
    <field name="head" id="1" type="CommandHead"/>
  </sbe:message>
  <sbe:message name="FirmDefine" id="7" description="Limits of a firm; 0: no limit">
    <field name="head" id="1" type="CommandHead"/>
    <field name="firm" id="2" type="uint32"/>
    <field name="openOrdersMax" id="3" type="uint32"/>
    <field name="openNotionalMax" id="4" type="Decimal8" description="Price x open quantity over all its orders"/>
    <field name="positionMax" id="5" type="Decimal8" description="Quantity long or short in one instrument, open orders included"/>
  </sbe:message>
  <sbe:message name="AccountDefine" id="8" description="An account of a firm, and its limits; 0: no limit">
    <field name="head" id="1" type="CommandHead"/>
    <field name="account" id="2" type="Account"/>
    <field name="firm" id="3" type="uint32"/>
    <field name="openOrdersMax" id="4" type="uint32"/>
    <field name="openNotionalMax" id="5" type="Decimal8"/>
    <field name="positionMax" id="6" type="Decimal8"/>
    <field name="funded" id="7" type="Boolean" description="Orders need balances of the assets they spend"/>
    <field name="feePlan" id="8" type="FeeName" description="Since rules 12"/>
    <field name="isPrivate" id="9" type="Boolean" description="Since rules 12: only its own sessions and API keys can use it"/>
  </sbe:message>
  <sbe:message name="ScheduleDefine" id="9" description="One line of the timetable: every day at this time, or once, this phase">
    <field name="head" id="1" type="CommandHead"/>
    <field name="line" id="2" type="uint32" description="0 to 15, since rules 15 to 255; defines it anew"/>
    <field name="instrument" id="3" type="uint32" description="0: every instrument. Since rules 15, 2^31 + N: group N"/>
    <field name="timeNs" id="4" type="uint64" description="Nanoseconds after midnight UTC; a day or more: nanoseconds since 1970, once"/>
    <field name="phase" id="5" type="Phase"/>
    <field name="active" id="6" type="Boolean" description="False: the line is struck out"/>
  </sbe:message>

  <!-- 10-29: a connection and its session messages -->
  <sbe:message name="Logon" id="10" description="Authenticated; nothing else of a stranger enters the log">
    <field name="head" id="1" type="CommandHead"/>
    <field name="heartbeatS" id="2" type="uint32" description="HeartBtInt (108)"/>
    <field name="resetSeqNum" id="3" type="Boolean" description="ResetSeqNumFlag (141)"/>
    <field name="cancelOnDisconnect" id="4" type="Boolean" description="The client asks for it, for this connection"/>
    <field name="nextExpected" id="5" type="uint64" description="NextExpectedMsgSeqNum (789); 0: not said"/>
    <field name="keepOnLogout" id="6" type="Boolean" description="cancelOnDisconnect does not hold after a Logout of the client"/>
    <field name="deadManMs" id="7" type="uint32" description="Its open orders are cancelled when it is silent for so long; 0: never"/>
  </sbe:message>
  <sbe:message name="Disconnected" id="11">
    <field name="head" id="1" type="CommandHead"/>
    <field name="reason" id="2" type="DisconnectReason"/>
  </sbe:message>
  <sbe:message name="Due" id="12">
    <field name="head" id="1" type="CommandHead"/>
    <field name="what" id="2" type="DueWhat"/>
  </sbe:message>
  <sbe:message name="Heartbeat" id="13">
    <field name="head" id="1" type="CommandHead"/>
  </sbe:message>
  <sbe:message name="TestRequest" id="14">
    <field name="head" id="1" type="CommandHead"/>
    <field name="testReqId" id="2" type="TestReqId"/>
  </sbe:message>
  <sbe:message name="ResendRequest" id="15">
    <field name="head" id="1" type="CommandHead"/>
    <field name="beginSeqNo" id="2" type="uint64"/>
    <field name="endSeqNo" id="3" type="uint64" description="0: up to the last"/>
  </sbe:message>
  <sbe:message name="SequenceReset" id="16">
    <field name="head" id="1" type="CommandHead"/>
    <field name="newSeqNo" id="2" type="uint64"/>
    <field name="gapFill" id="3" type="Boolean"/>
  </sbe:message>
  <sbe:message name="Logout" id="17">
    <field name="head" id="1" type="CommandHead"/>
  </sbe:message>
  <sbe:message name="PeerReject" id="18" description="A Reject (3) or BusinessMessageReject (j) of the client: counted, never answered">
    <field name="head" id="1" type="CommandHead"/>
    <field name="refSeqNum" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="Refused" id="19" description="A well-framed message whose verdict is not Fine, whatever it was">
    <field name="head" id="1" type="CommandHead"/>
    <field name="refMsgType" id="2" type="MsgType"/>
    <field name="refId" id="3" type="ClOrdId" description="Its ClOrdID where it has a printable one"/>
    <field name="refTag" id="4" type="RefTag" presence="optional" description="Tag that is wrong; of SBE, id of the field"/>
    <field name="onBehalfOf" id="5" type="Route" description="115, 116, 144 of the message"/>
    <field name="deliverTo" id="6" type="Route" description="128, 129, 145 of the message"/>
    <field name="refTemplate" id="7" type="uint16" description="Template of an SBE message; 0: it came as FIX"/>
  </sbe:message>
  <sbe:message name="LogoutAll" id="20" description="The venue stops in good order: every bound session gets a Logout">
    <field name="head" id="1" type="CommandHead"/>
  </sbe:message>
  <sbe:message name="FeesDefine" id="21" description="One tier of the fees; an account is in the highest whose volume it has reached">
    <field name="head" id="1" type="CommandHead"/>
    <field name="tier" id="2" type="uint32" description="0 to 7; tier 0 begins at 0"/>
    <field name="volumeMin" id="3" type="Decimal8" description="Traded notional of the last 30 days"/>
    <field name="makerPpm" id="4" type="int32" description="Millionths of the notional; negative: a rebate"/>
    <field name="takerPpm" id="5" type="int32"/>
    <field name="plan" id="6" type="FeeName" description="Since rules 12: applies to the accounts with this plan"/>
    <field name="feeGroup" id="7" type="FeeName" description="Since rules 12: applies to the instruments of this group"/>
    <field name="removes" id="8" type="Boolean" description="Since rules 12: removes all tiers of this plan and group"/>
  </sbe:message>
  <sbe:message name="PhaseSet" id="22" description="Operator: another phase now">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32" description="0: every instrument"/>
    <field name="phase" id="3" type="Phase"/>
  </sbe:message>
  <sbe:message name="ReferencePriceSet" id="23" description="Operator: what bands and auctions refer to">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
    <field name="price" id="3" type="Decimal8"/>
  </sbe:message>
  <sbe:message name="Transfer" id="24" description="Operator: a deposit (above 0) or withdrawal (below 0)">
    <field name="head" id="1" type="CommandHead"/>
    <field name="account" id="2" type="Account"/>
    <field name="firm" id="3" type="uint32"/>
    <field name="asset" id="4" type="Asset"/>
    <field name="amount" id="5" type="Decimal8"/>
    <field name="initial" id="6" type="Boolean" description="What the account begins with in this asset: counts once"/>
    <field name="wideAmount" id="7" type="WideDecimal8" description="Since rules 12: the amount, if amount is 0"/>
  </sbe:message>

  <sbe:message name="PermissionsDefine" id="25" description="What a session, or all sessions of a firm, may enter; where nothing is defined, everything">
    <field name="head" id="1" type="CommandHead"/>
    <field name="compId" id="2" type="CompId" description="The session; empty: the firm"/>
    <field name="firm" id="3" type="uint32" description="With an empty compId"/>
    <field name="forbidden" id="4" type="OrderTerms" description="Types, times in force and conditions that are refused"/>
    <field name="page" id="5" type="uint32" description="Instruments 512 x page + 1 and on; page 0 begins the definition anew"/>
    <field name="allInstruments" id="6" type="Boolean" description="The list does not count"/>
    <field name="instruments" id="7" type="InstrumentSet" description="Those that are permitted"/>
  </sbe:message>
  <sbe:message name="DayEndSet" id="41" description="When this trading day ends, if it does so by the clock of a place">
    <field name="head" id="1" type="CommandHead"/>
    <field name="time" id="2" type="uint64" description="Nanoseconds since 1970 UTC"/>
  </sbe:message>
  <sbe:message name="QuoteProtectionDefine" id="40" description="How much the quotes of a session may trade before they are cancelled">
    <field name="head" id="1" type="CommandHead"/>
    <field name="compId" id="2" type="CompId"/>
    <field name="notionalMax" id="3" type="Decimal8" description="Sum of price x quantity; 0: no protection"/>
    <field name="windowMs" id="4" type="uint32" description="Time in which it is added up, from the first trade"/>
  </sbe:message>
  <sbe:message name="SessionWindow" id="26" description="When sessions with these hours may be logged on: whoever leads asks his calendar and tells the log, ahead of time">
    <field name="head" id="1" type="CommandHead"/>
    <field name="hours" id="2" type="uint32" description="1 to 16"/>
    <field name="opens" id="3" type="Time"/>
    <field name="closes" id="4" type="Time"/>
    <field name="numbersFrom" id="5" type="Time" description="When the numbers of this window began: when another time is said, the window begins with new ones; 0: they go on for ever"/>
    <field name="anew" id="6" type="Boolean" description="Windows that were told before do not count any more"/>
  </sbe:message>
  <sbe:message name="RulesBegin" id="28" description="From here on commands are applied under these rules; behind TermStarted when the log's are older than the program's">
    <field name="head" id="1" type="CommandHead"/>
    <field name="rules" id="2" type="uint32"/>
  </sbe:message>

  <!-- 30-49: orders -->
  <sbe:message name="HostChange" id="29" description="A host of the cluster begins to take part, in another way, or no more. Changes no state of the exchange">
    <field name="head" id="1" type="CommandHead"/>
    <field name="host" id="2" type="uint64" description="Number of the host's data directory; a new directory has a new one"/>
    <field name="name" id="3" type="HostName"/>
    <field name="address" id="4" type="HostAddress"/>
    <field name="part" id="5" type="HostPart"/>
  </sbe:message>
  <sbe:message name="TradeBust" id="27" description="Operator: takes a trade back">
    <field name="head" id="1" type="CommandHead"/>
    <field name="tradeId" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="AdminRequest" id="42" description="Begins an admin request. Its steps follow, with the same connGeneration">
    <field name="head" id="1" type="CommandHead"/>
    <field name="requestId" id="2" type="AdminText"/>
    <field name="author" id="3" type="AdminText"/>
    <field name="digest" id="4" type="uint64" description="Of the content of the request"/>
    <field name="steps" id="5" type="uint32" description="Commands that follow, without AdminData"/>
  </sbe:message>
  <sbe:message name="AdminData" id="43" description="Catalog entries and audit notes for the next AdminCommit. The bytes follow the message in its slot">
    <field name="head" id="1" type="CommandHead"/>
    <field name="bytes" id="2" type="uint32"/>
  </sbe:message>
  <sbe:message name="AdminCommit" id="44" description="Stores the AdminData of its request. Outside a request it only responds, as a read barrier">
    <field name="head" id="1" type="CommandHead"/>
    <field name="result" id="2" type="AdminResult" description="Other than Done if the request was rejected"/>
  </sbe:message>
  <sbe:message name="StatusSet" id="45" description="Operator: activates, suspends or closes. Creates an unknown asset">
    <field name="head" id="1" type="CommandHead"/>
    <field name="name" id="2" type="CompId" description="Symbol, asset, account or CompID"/>
    <field name="firm" id="3" type="uint32" description="Of a firm or account"/>
    <field name="kind" id="4" type="EntityKind"/>
    <field name="status" id="5" type="EntityStatus"/>
  </sbe:message>
  <sbe:message name="LedgerPost" id="46" description="Operator: books a ledger entry, once per reference">
    <field name="head" id="1" type="CommandHead"/>
    <field name="reference" id="2" type="LedgerReference"/>
    <field name="hold" id="3" type="LedgerReference" description="Reference of the hold that is released or spent"/>
    <field name="asset" id="4" type="Asset"/>
    <field name="amount" id="5" type="Decimal8"/>
    <field name="fromAccount" id="6" type="Account"/>
    <field name="toAccount" id="7" type="Account"/>
    <field name="fromFirm" id="8" type="uint32" description="0 without a debited account"/>
    <field name="toFirm" id="9" type="uint32" description="0 without a credited account"/>
    <field name="kind" id="10" type="LedgerKind"/>
    <field name="wideAmount" id="11" type="WideDecimal8" description="Since rules 12: the amount, if amount is 0"/>
  </sbe:message>
  <sbe:message name="SessionControl" id="47" description="Operator: disconnects a session">
    <field name="head" id="1" type="CommandHead"/>
    <field name="compId" id="2" type="CompId"/>
    <field name="nextIn" id="3" type="uint64" description="Next number expected from the client, or 0 to keep it"/>
    <field name="nextOut" id="4" type="uint64" description="Next number sent to the client, or 0 to keep it"/>
    <field name="action" id="5" type="SessionAction"/>
  </sbe:message>
  <sbe:message name="NewOrder" id="30">
    <field name="head" id="1" type="CommandHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="instrument" id="3" type="uint32" description="0: the symbol is unknown"/>
    <field name="side" id="4" type="Side"/>
    <field name="ordType" id="5" type="OrdType"/>
    <field name="timeInForce" id="6" type="TimeInForce"/>
    <field name="unsupported" id="7" type="Boolean" description="It carries an instruction that the venue does not know"/>
    <field name="price" id="8" type="Decimal8Null"/>
    <field name="orderQty" id="9" type="Decimal8"/>
    <field name="account" id="10" type="Account"/>
    <field name="symbol" id="11" type="Symbol" description="As the client wrote it"/>
    <field name="stopPx" id="12" type="Decimal8Null" description="StopPx (99)"/>
    <field name="displayQty" id="13" type="Decimal8Null" description="MaxFloor (111): shown at a time"/>
    <field name="minQty" id="14" type="Decimal8Null" description="MinQty (110): at least this at once"/>
    <field name="expireTime" id="15" type="Time" description="ExpireTime (126); 0: none"/>
    <field name="conditions" id="16" type="Conditions"/>
    <field name="selfTrade" id="17" type="SelfTrade"/>
    <field name="capacity" id="18" type="uint8" description="OrderCapacity (528), an ASCII letter, given back; 0: not said"/>
    <field name="partyFirm" id="19" type="uint32" description="Firm that the client says (452=1); 0: not said"/>
    <field name="partyUser" id="20" type="uint32" description="User that the client says (452=11, 12, 36); 0: not said"/>
    <field name="parties" id="21" type="PartyRoles" description="In which roles the client named them; given back"/>
  </sbe:message>
  <sbe:message name="CancelOrder" id="31">
    <field name="head" id="1" type="CommandHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="origClOrdId" id="3" type="ClOrdId"/>
    <field name="orderId" id="4" type="uint64" description="OrderID (37); 0: not given"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="side" id="6" type="Side"/>
  </sbe:message>
  <sbe:message name="ReplaceOrder" id="32">
    <field name="head" id="1" type="CommandHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="origClOrdId" id="3" type="ClOrdId"/>
    <field name="orderId" id="4" type="uint64" description="OrderID (37); 0: not given"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="side" id="6" type="Side"/>
    <field name="ordType" id="7" type="OrdType"/>
    <field name="timeInForce" id="8" type="TimeInForce"/>
    <field name="unsupported" id="9" type="Boolean" description="It carries an instruction that the venue does not know"/>
    <field name="price" id="10" type="Decimal8Null"/>
    <field name="orderQty" id="11" type="Decimal8" description="New total, filled part included"/>
    <field name="stopPx" id="12" type="Decimal8Null"/>
    <field name="displayQty" id="13" type="Decimal8Null"/>
  </sbe:message>
  <sbe:message name="OrderStatusRequest" id="33">
    <field name="head" id="1" type="CommandHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="orderId" id="3" type="uint64" description="OrderID (37); 0: not given"/>
    <field name="instrument" id="4" type="uint32"/>
    <field name="side" id="5" type="Side"/>
    <field name="symbol" id="6" type="Symbol" description="As the client wrote it"/>
    <field name="ordStatusReqId" id="7" type="ClOrdId" description="OrdStatusReqID (790), given back; empty: none. Logs of rules 1 do not have this field"/>
  </sbe:message>
  <sbe:message name="OrderMassStatusRequest" id="35" description="The state of every open order of the session">
    <field name="head" id="1" type="CommandHead"/>
    <field name="massStatusReqId" id="2" type="ClOrdId" description="MassStatusReqID (584), given back"/>
    <field name="instrument" id="3" type="uint32" description="0: all"/>
  </sbe:message>
  <sbe:message name="MassAction" id="34" description="OrderMassCancelRequest (q), block, unblock; of a client, or of the operator (session 0)">
    <field name="head" id="1" type="CommandHead"/>
    <field name="clOrdId" id="2" type="ClOrdId"/>
    <field name="account" id="3" type="Account" description="With scope Account"/>
    <field name="target" id="4" type="uint32" description="Session, user or firm of the scope; 0: the client's own"/>
    <field name="firm" id="5" type="uint32" description="With scope Account; 0: the client's own"/>
    <field name="instrument" id="6" type="uint32" description="0: all; blocks are for all"/>
    <field name="side" id="7" type="uint8" description="1 buy, 2 sell, 0 both"/>
    <field name="action" id="8" type="MassActionType"/>
    <field name="scope" id="9" type="MassActionScope"/>
  </sbe:message>
  <sbe:message name="MassQuote" id="36" description="Quotes of a session, at most 16">
    <field name="head" id="1" type="CommandHead"/>
    <field name="quoteId" id="2" type="uint64"/>
    <field name="account" id="3" type="Account"/>
    <field name="selfTrade" id="4" type="SelfTrade"/>
    <field name="conditions" id="5" type="Conditions"/>
    <group name="quotes" id="6">
      <field name="instrument" id="7" type="uint32"/>
      <field name="bidPrice" id="8" type="Decimal8Null"/>
      <field name="bidQty" id="9" type="Decimal8"/>
      <field name="offerPrice" id="10" type="Decimal8Null"/>
      <field name="offerQty" id="11" type="Decimal8"/>
    </group>
  </sbe:message>
  <sbe:message name="QuoteCancel" id="37">
    <field name="head" id="1" type="CommandHead"/>
    <field name="quoteId" id="2" type="uint64"/>
    <field name="instrument" id="3" type="uint32" description="0: all"/>
  </sbe:message>

  <sbe:message name="AccountRequest" id="38" description="Positions or balances of an account of the session's firm">
    <field name="head" id="1" type="CommandHead"/>
    <field name="requestId" id="2" type="ClOrdId" description="Given back"/>
    <field name="account" id="3" type="Account"/>
    <field name="part" id="4" type="AccountPart"/>
  </sbe:message>
  <sbe:message name="NewOrderList" id="39" description="Two or three orders that depend on each other">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32" description="0: the symbol is unknown"/>
    <field name="account" id="3" type="Account"/>
    <field name="symbol" id="4" type="Symbol" description="As the client wrote it"/>
    <field name="listType" id="5" type="ListType"/>
    <field name="unsupported" id="6" type="Boolean" description="It carries an instruction that the venue does not know"/>
    <field name="selfTrade" id="7" type="SelfTrade"/>
    <field name="capacity" id="8" type="uint8" description="OrderCapacity (528), an ASCII letter, given back; 0: not said"/>
    <field name="listId" id="20" type="ClOrdId" description="ListID (66), for readers of the log"/>
    <group name="orders" id="9">
      <field name="clOrdId" id="10" type="ClOrdId"/>
      <field name="side" id="11" type="Side"/>
      <field name="ordType" id="12" type="OrdType"/>
      <field name="timeInForce" id="13" type="TimeInForce"/>
      <field name="conditions" id="14" type="Conditions"/>
      <field name="price" id="15" type="Decimal8Null"/>
      <field name="orderQty" id="16" type="Decimal8"/>
      <field name="stopPx" id="17" type="Decimal8Null"/>
      <field name="displayQty" id="18" type="Decimal8Null"/>
      <field name="expireTime" id="19" type="Time" description="ExpireTime (126); 0: none"/>
    </group>
  </sbe:message>
  <sbe:message name="OrderBatch" id="48" description="Independent requests of one message. Its extension is their slots">
    <field name="head" id="1" type="CommandHead"/>
  </sbe:message>
  <sbe:message name="ListRequest" id="49" description="Asks for the orders with a ListID (66)">
    <field name="head" id="1" type="CommandHead"/>
    <field name="listId" id="2" type="ClOrdId"/>
    <field name="cancels" id="3" type="Boolean" description="Cancel them first"/>
  </sbe:message>

  <!-- 50-59: a FIXP session (order-entry.xml), where it differs -->
  <sbe:message name="Negotiate" id="50" description="Authenticated">
    <field name="head" id="1" type="CommandHead"/>
    <field name="versionId" id="2" type="uint64"/>
    <field name="timestamp" id="3" type="Time"/>
  </sbe:message>
  <sbe:message name="Establish" id="51" description="Authenticated">
    <field name="head" id="1" type="CommandHead"/>
    <field name="versionId" id="2" type="uint64"/>
    <field name="timestamp" id="3" type="Time"/>
    <field name="nextSeqNo" id="4" type="uint64"/>
    <field name="keepaliveMs" id="5" type="uint32"/>
    <field name="cancelWindowMs" id="6" type="uint32"/>
    <field name="cancelOnDisconnect" id="7" type="CancelOnDisconnectType"/>
    <field name="deadManMs" id="8" type="uint32" description="As in Logon"/>
  </sbe:message>
  <sbe:message name="SequenceHeard" id="52">
    <field name="head" id="1" type="CommandHead"/>
    <field name="nextSeqNo" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="RetransmitRequest" id="53">
    <field name="head" id="1" type="CommandHead"/>
    <field name="timestamp" id="2" type="Time"/>
    <field name="fromSeqNo" id="3" type="uint64"/>
    <field name="count" id="4" type="uint32"/>
    <field name="inProgress" id="5" type="Boolean" description="The gateway is still busy with the one before"/>
  </sbe:message>
  <sbe:message name="FinishedSending" id="54">
    <field name="head" id="1" type="CommandHead"/>
    <field name="lastSeqNo" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="InstrumentListRequest" id="55">
    <field name="head" id="1" type="CommandHead"/>
    <field name="requestId" id="2" type="uint64"/>
    <field name="instrument" id="3" type="uint32" description="0: all"/>
  </sbe:message>

  <!-- 60-79: session events, numbered, after an EventHead -->
  <sbe:message name="LogonAccepted" id="60">
    <field name="heartbeatS" id="1" type="uint32"/>
    <field name="resetSeqNum" id="2" type="Boolean"/>
    <field name="nextExpected" id="3" type="uint64" description="NextExpectedMsgSeqNum (789); 0: not said"/>
    <field name="deadManMs" id="4" type="uint32" description="As the Logon asked; 0: none"/>
  </sbe:message>
  <sbe:message name="LogoutSent" id="61">
    <field name="expected" id="1" type="uint64" description="With MsgSeqNumTooLow and NextExpectedTooHigh"/>
    <field name="received" id="2" type="uint64" description="With MsgSeqNumTooLow and NextExpectedTooHigh"/>
    <field name="reason" id="3" type="LogoutReason"/>
  </sbe:message>
  <sbe:message name="HeartbeatSent" id="62">
    <field name="testReqId" id="1" type="TestReqId" description="Empty: not an answer"/>
  </sbe:message>
  <sbe:message name="TestRequestSent" id="63">
    <field name="testReqId" id="1" type="uint64"/>
  </sbe:message>
  <sbe:message name="ResendRequestSent" id="64">
    <field name="beginSeqNo" id="1" type="uint64"/>
    <field name="endSeqNo" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="SessionRejectSent" id="65">
    <field name="refSeqNum" id="1" type="uint64"/>
    <field name="refMsgType" id="2" type="MsgType"/>
    <field name="refTag" id="3" type="RefTag" presence="optional"/>
    <field name="reason" id="4" type="uint8" description="SessionRejectReason (373)"/>
    <field name="onBehalfOf" id="5" type="Route" description="115, 116, 144 of the Reject: where the message was to go"/>
    <field name="deliverTo" id="6" type="Route" description="128, 129, 145 of the Reject: where the message came from"/>
  </sbe:message>
  <sbe:message name="SequenceSkipped" id="66" description="The operator has skipped the numbers from beginSeqNo up to that of this report. Sent only as a gap fill">
    <field name="beginSeqNo" id="1" type="uint64"/>
  </sbe:message>
  <sbe:message name="ListStatus" id="67" description="Up to two orders of a list. Its details, of the same template, have two more">
    <field name="listId" id="1" type="ClOrdId"/>
    <field name="total" id="2" type="uint16" description="Orders in all messages"/>
    <field name="part" id="3" type="uint16" description="Number of this message, from 1"/>
    <field name="open" id="4" type="uint16" description="Open orders in all messages"/>
    <field name="objection" id="5" type="Objection"/>
    <field name="first" id="6" type="ListedOrder"/>
    <field name="second" id="7" type="ListedOrder"/>
  </sbe:message>

  <!-- 80-99: control events, for gateways, unnumbered -->
  <sbe:message name="SessionDefined" id="80" description="The directory: which CompID is which session">
    <field name="session" id="1" type="uint32"/>
    <field name="compId" id="2" type="CompId"/>
    <field name="protocol" id="3" type="Protocol"/>
  </sbe:message>
  <sbe:message name="ThirdPartyDefined" id="88" description="The directory: a CompID for whom a session sends orders">
    <field name="number" id="1" type="uint32" description="From 1. The last 4 bytes of an event's slot have that of the third party that it is for; 0: none"/>
    <field name="compId" id="2" type="CompId"/>
  </sbe:message>
  <sbe:message name="ThirdPartyRouted" id="94" description="Since rules 16: takes the place of ThirdPartyDefined for one with a SubID or a LocationID. Either may give a released number to another third party">
    <field name="number" id="1" type="uint32"/>
    <field name="route" id="2" type="Route"/>
  </sbe:message>
  <sbe:message name="FormerSymbol" id="95" description="The directory, since rules 16: a symbol that an instrument had before a rename">
    <field name="instrument" id="1" type="uint32"/>
    <field name="symbol" id="2" type="Symbol"/>
    <field name="untilSeq" id="3" type="uint64" description="Log sequence of the rename. Reports up to it have this symbol"/>
  </sbe:message>
  <sbe:message name="LogonRefused" id="81" description="Close the connection; at most an unnumbered Logout leaves">
    <field name="reason" id="1" type="LogoutReason"/>
  </sbe:message>
  <sbe:message name="ConnectionClose" id="82" description="Close the connection once what was sent has left">
    <field name="why" id="1" type="CloseWhy"/>
  </sbe:message>
  <sbe:message name="Resend" id="83" description="Send these numbers of the outbox again, with PossDupFlag (43)">
    <field name="beginSeqNo" id="1" type="uint64"/>
    <field name="endSeqNo" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="BatchEnd" id="84" description="The batch has been applied: packets close here">
    <field name="commands" id="1" type="uint32"/>
  </sbe:message>
  <sbe:message name="Opened" id="85" description="Everything is defined: gateways let clients in">
    <field name="term" id="1" type="uint64"/>
  </sbe:message>
  <sbe:message name="LeadLost" id="86" description="Another process leads: gateways drop every connection and say nothing">
    <field name="term" id="1" type="uint64" description="The term that is over"/>
  </sbe:message>
  <sbe:message name="AdminAnswer" id="87" description="To the operator: what became of a command">
    <field name="result" id="1" type="AdminResult"/>
    <field name="affected" id="2" type="uint32" description="Orders cancelled"/>
  </sbe:message>
  <sbe:message name="Postponed" id="89" description="For log consumers: a command is not finished, and will be Resumed under a later sequence">
    <field name="seq" id="1" type="uint64" description="Of the command"/>
  </sbe:message>
  <sbe:message name="Resumed" id="90" description="For log consumers: the events up to the next Postponed or Completed belong to an earlier command">
    <field name="seq" id="1" type="uint64" description="Of the command"/>
  </sbe:message>
  <sbe:message name="Completed" id="91" description="For log consumers: a Resumed command is finished">
    <field name="seq" id="1" type="uint64" description="Of the command"/>
  </sbe:message>
  <sbe:message name="AdminFinished" id="92" description="The result of an admin request">
    <field name="seq" id="1" type="uint64" description="Of the first AdminRequest with its id"/>
    <field name="affected" id="2" type="uint32" description="Orders cancelled"/>
    <field name="result" id="3" type="AdminResult"/>
    <field name="repeated" id="4" type="Boolean" description="The id was known, and nothing was executed"/>
  </sbe:message>
  <sbe:message name="RulesActive" id="93" description="The rules under which commands are applied">
    <field name="rules" id="1" type="uint32"/>
  </sbe:message>

  <!-- 100-119: extensions, which follow a command in its slot, and details, which precede a FIX report -->
  <sbe:message name="OrderDetails" id="100" description="Attributes of an order that its command or report has no room for. 0: absent">
    <field name="objection" id="1" type="Objection"/>
    <field name="side" id="2" type="uint8" description="Side (54) of a short sale"/>
    <field name="positionEffect" id="3" type="uint8" description="PositionEffect (77)"/>
    <field name="notation" id="4" type="Notation"/>
    <field name="idSource" id="5" type="uint8" description="SecurityIDSource (22)"/>
    <field name="parties" id="6" type="PartyRoles"/>
    <field name="firm" id="7" type="uint32"/>
    <field name="user" id="8" type="uint32"/>
    <field name="listId" id="9" type="ClOrdId"/>
    <field name="secondaryClOrdId" id="10" type="ClOrdId"/>
    <field name="linkId" id="11" type="ClOrdId" description="ClOrdLinkID (583)"/>
    <field name="amount" id="12" type="Decimal8" description="CashOrderQty (152)"/>
    <field name="minQty" id="13" type="Decimal8"/>
    <field name="displayQty" id="14" type="Decimal8"/>
    <field name="trailingOffset" id="15" type="Decimal8"/>
    <field name="expireTime" id="16" type="Time"/>
    <field name="stopPx" id="17" type="Decimal8" description="Valid if hasStopPx"/>
    <field name="hasStopPx" id="18" type="Boolean"/>
    <field name="conditions" id="19" type="Conditions"/>
    <field name="capacity" id="20" type="uint8"/>
    <field name="working" id="21" type="uint8" description="WorkingIndicator (636)"/>
  </sbe:message>
  <sbe:message name="ReplaceTerms" id="101" description="Further terms that a replace states. 0: as the order has it">
    <field name="account" id="1" type="Account"/>
    <field name="capacity" id="2" type="uint8"/>
    <field name="firm" id="3" type="uint32"/>
    <field name="user" id="4" type="uint32"/>
    <field name="stated" id="5" type="Conditions" description="Those of conditions that the request states"/>
    <field name="conditions" id="6" type="Conditions"/>
    <field name="selfTrade" id="7" type="SelfTrade"/>
    <field name="expireTime" id="8" type="Time"/>
    <field name="minQty" id="9" type="Decimal8"/>
    <field name="trailingOffset" id="10" type="Decimal8"/>
  </sbe:message>
  <sbe:message name="DuplicateDetails" id="102" description="The order that has the ClOrdID of a rejected one">
    <field name="orderId" id="1" type="uint64"/>
    <field name="orderQty" id="2" type="Decimal8"/>
    <field name="cumQty" id="3" type="Decimal8"/>
    <field name="leavesQty" id="4" type="Decimal8"/>
    <field name="avgPx" id="5" type="Decimal8"/>
    <field name="ordStatus" id="6" type="uint8"/>
    <field name="side" id="7" type="uint8"/>
    <field name="ordType" id="8" type="uint8"/>
    <field name="timeInForce" id="9" type="uint8"/>
    <field name="instrument" id="10" type="uint32"/>
    <field name="price" id="11" type="Decimal8Null"/>
  </sbe:message>
  <sbe:message name="LongClOrdId" id="103" description="A ClOrdID that is rejected for its length">
    <field name="clOrdId" id="1" type="LongText"/>
  </sbe:message>
  <sbe:message name="RequestDetails" id="104" description="Filters and names of a query or a quote. 0: absent">
    <field name="objection" id="1" type="Objection"/>
    <field name="kind" id="2" type="RequestKind"/>
    <field name="acknowledge" id="3" type="Acknowledge"/>
    <field name="requestType" id="4" type="uint8" description="TradeRequestType (569). For instruments, 1: InstrumentDetails (5031) is Y"/>
    <field name="side" id="5" type="uint8"/>
    <field name="instrument" id="6" type="uint32"/>
    <field name="total" id="7" type="uint32" description="Number of reports or quote entries"/>
    <field name="sent" id="8" type="uint32" description="Reports so far, or the number of this quote entry"/>
    <field name="requestId" id="9" type="ClOrdId"/>
    <field name="name" id="10" type="ClOrdId" description="A ClOrdID (11) as a filter, QuoteEntryID (299), or the requested symbol"/>
    <field name="setId" id="11" type="ClOrdId" description="QuoteSetID (302)"/>
    <field name="account" id="12" type="Account"/>
    <field name="orderId" id="13" type="uint64"/>
    <field name="execId" id="14" type="uint64"/>
    <field name="fromTime" id="15" type="Time"/>
    <field name="toTime" id="16" type="Time"/>
  </sbe:message>
  <sbe:message name="LogonTerms" id="105" description="Of a Logon that is not of FIX 4.4">
    <field name="version" id="1" type="FixVersion"/>
  </sbe:message>

  <!-- 120-139: further operator commands -->
  <sbe:message name="AssetDefine" id="120" description="Creates an asset, or changes its valuation rate">
    <field name="head" id="1" type="CommandHead"/>
    <field name="name" id="2" type="AssetName"/>
    <field name="rate" id="3" type="Decimal8" description="Value of one unit in the valuation currency; 0: none"/>
  </sbe:message>
  <sbe:message name="InstrumentTerms" id="121" description="Fees, position limit and lowest price of an instrument">
    <field name="head" id="1" type="CommandHead"/>
    <field name="symbol" id="2" type="Symbol"/>
    <field name="feeGroup" id="3" type="FeeName"/>
    <field name="positionMax" id="4" type="WideDecimal8" description="Of each account; 0: no limit"/>
    <field name="priceMin" id="5" type="Decimal8" description="Lowest price, if it is above one tick; otherwise 0"/>
    <field name="feeInReceived" id="6" type="Boolean" description="Buyers pay their fee in the base asset"/>
  </sbe:message>
  <sbe:message name="TickBandDefine" id="122" description="One band of an instrument's tick table">
    <field name="head" id="1" type="CommandHead"/>
    <field name="symbol" id="2" type="Symbol"/>
    <field name="fromPrice" id="3" type="Decimal8"/>
    <field name="tickSize" id="4" type="Decimal8" description="0: no band"/>
    <field name="band" id="5" type="uint8" description="From 0, by rising price. Removes this band and all later ones first"/>
  </sbe:message>
  <sbe:message name="PositionLimitDefine" id="123" description="Position limit of an account or firm in one instrument">
    <field name="head" id="1" type="CommandHead"/>
    <field name="symbol" id="2" type="Symbol"/>
    <field name="account" id="3" type="Account" description="Empty: the firm"/>
    <field name="positionMax" id="4" type="WideDecimal8" description="Negative: removes the limit"/>
    <field name="firm" id="5" type="uint32"/>
  </sbe:message>
  <sbe:message name="PositionAdjust" id="124" description="Changes a position without a trade. Balances stay">
    <field name="head" id="1" type="CommandHead"/>
    <field name="account" id="2" type="Account"/>
    <field name="quantity" id="3" type="WideDecimal8" description="Added to the position"/>
    <field name="firm" id="4" type="uint32"/>
    <field name="instrument" id="5" type="uint32"/>
    <field name="settles" id="6" type="Boolean" description="Sets the position to 0 first"/>
  </sbe:message>
  <sbe:message name="PhaseUpdate" id="130" description="Operator, since rules 15: enters the phase that follows from status, halts and schedule">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32" description="0: every instrument"/>
    <field name="phase" id="3" type="Phase" description="The scheduled phase of an instrument that has none"/>
    <field name="replacesPhase" id="4" type="Boolean" description="It also replaces a scheduled phase"/>
    <field name="liftsHalt" id="5" type="Boolean" description="Lifts the halt of the instrument, or with 0 that of the market"/>
  </sbe:message>
  <sbe:message name="AssetControls" id="131" description="Since rules 15: what may enter and leave the venue in an asset">
    <field name="head" id="1" type="CommandHead"/>
    <field name="asset" id="2" type="Asset"/>
    <field name="approvalAbove" id="3" type="WideDecimal8" description="Larger entries need an approval, if needsApproval"/>
    <field name="needsApproval" id="4" type="Boolean"/>
    <field name="stopsDeposits" id="5" type="Boolean"/>
    <field name="stopsWithdrawals" id="6" type="Boolean"/>
  </sbe:message>
  <sbe:message name="BustControls" id="132" description="Since rules 15: whether a TradeBust needs an approval">
    <field name="head" id="1" type="CommandHead"/>
    <field name="needsApproval" id="2" type="Boolean"/>
  </sbe:message>
  <sbe:message name="LedgerReverse" id="133" description="Since rules 15: reverses a ledger entry, once. The fields are those of its LedgerPost">
    <field name="head" id="1" type="CommandHead"/>
    <field name="reference" id="2" type="LedgerReference"/>
    <field name="hold" id="3" type="LedgerReference"/>
    <field name="asset" id="4" type="Asset"/>
    <field name="amount" id="5" type="WideDecimal8"/>
    <field name="fromAccount" id="6" type="Account"/>
    <field name="toAccount" id="7" type="Account"/>
    <field name="fromFirm" id="8" type="uint32"/>
    <field name="toFirm" id="9" type="uint32"/>
    <field name="kind" id="10" type="LedgerKind"/>
  </sbe:message>
  <sbe:message name="ApprovalSet" id="134" description="Since rules 15: rejects a pending command, or permits a later step of this request to repeat it">
    <field name="head" id="1" type="CommandHead"/>
    <field name="approval" id="2" type="uint64" description="Sequence of the pending command"/>
    <field name="approves" id="3" type="Boolean"/>
  </sbe:message>
  <sbe:message name="InstrumentRename" id="136" description="Since rules 15: gives an instrument a symbol that no other has">
    <field name="head" id="1" type="CommandHead"/>
    <field name="symbol" id="2" type="Symbol"/>
    <field name="instrument" id="3" type="uint32"/>
  </sbe:message>
  <sbe:message name="OperatorCancel" id="137" description="Since rules 15: cancels one order of any member">
    <field name="head" id="1" type="CommandHead"/>
    <field name="orderId" id="2" type="uint64"/>
  </sbe:message>
  <sbe:message name="GroupMemberSet" id="138" description="Since rules 15: whether an instrument follows the lines of a group">
    <field name="head" id="1" type="CommandHead"/>
    <field name="group" id="2" type="uint32" description="As in ScheduleDefine"/>
    <field name="instrument" id="3" type="uint32"/>
    <field name="isMember" id="4" type="Boolean"/>
  </sbe:message>
  <sbe:message name="ExpirySet" id="139" description="Since rules 15: when an instrument closes permanently and its orders expire">
    <field name="head" id="1" type="CommandHead"/>
    <field name="time" id="2" type="Time" description="0: never"/>
    <field name="instrument" id="3" type="uint32"/>
  </sbe:message>
  <sbe:message name="PartitionDefine" id="140" description="Since rules 16: makes this log one of a venue's partitions">
    <field name="head" id="1" type="CommandHead"/>
    <field name="epoch" id="2" type="uint32" description="Another value resets the links"/>
    <field name="queueMib" id="3" type="uint32" description="Limit of the reports that wait for partition 1"/>
    <field name="number" id="4" type="uint8" description="Never changes; above 1 only before the first instrument"/>
    <field name="count" id="5" type="uint8" description="Partitions of the venue; never falls"/>
  </sbe:message>
  <sbe:message name="LinkState" id="141" description="Since rules 16: the state of the connection to another partition, and what that one has applied">
    <field name="head" id="1" type="CommandHead"/>
    <field name="number" id="2" type="uint64" description="Counts these commands"/>
    <field name="acked" id="3" type="uint64" description="Entries that the peer has applied"/>
    <field name="ackedChain" id="4" type="uint64" description="Their running hash"/>
    <field name="epoch" id="5" type="uint32"/>
    <field name="peer" id="6" type="uint8"/>
    <field name="isUp" id="7" type="Boolean"/>
    <field name="isSuspended" id="8" type="Boolean" description="The peer takes no new orders, because its disk is low"/>
    <field name="sessions" id="9" type="uint32" description="That the peer has defined"/>
    <field name="instruments" id="10" type="uint32"/>
    <field name="delayed" id="11" type="uint64" description="Entries that the peer had queued when the connection began"/>
  </sbe:message>
  <sbe:message name="LinkReport" id="142" description="Since rules 16: another partition's report for a routed session. Its bytes follow the message in its slot; head.received is its time">
    <field name="head" id="1" type="CommandHead"/>
    <field name="flags" id="2" type="EventFlags"/>
    <field name="reportBytes" id="3" type="uint8" description="With its SBE header"/>
    <field name="detailsBytes" id="4" type="uint8" description="0: it has none"/>
    <field name="routeBytes" id="5" type="uint8" description="72: CompID, SubID and LocationID of a third party; 0: none"/>
  </sbe:message>
  <sbe:message name="LinkSession" id="143" description="Since rules 16: partition 1 tells another about a routed session">
    <field name="head" id="1" type="CommandHead"/>
    <field name="cancelAfterMs" id="2" type="uint32" description="With isProtected: its orders are cancelled this long after the link has gone down"/>
    <field name="isProtected" id="3" type="Boolean"/>
    <field name="isConnected" id="4" type="Boolean"/>
    <field name="hasEnded" id="5" type="Boolean" description="A connection has ended since the last of these"/>
    <field name="cancel" id="6" type="uint8" description="A CancelCause with which its orders are cancelled now; 0: they stay"/>
  </sbe:message>
  <sbe:message name="DailyLimitSet" id="144" description="Since rules 16: what one author may move in an asset within a day without an approval">
    <field name="head" id="1" type="CommandHead"/>
    <field name="asset" id="2" type="Asset"/>
    <field name="amount" id="3" type="WideDecimal8"/>
    <field name="isLimited" id="4" type="Boolean"/>
  </sbe:message>
  <sbe:message name="ApprovalExpirySet" id="145" description="Since rules 16: how long further commands wait for an approval">
    <field name="head" id="1" type="CommandHead"/>
    <field name="hours" id="2" type="uint32"/>
  </sbe:message>
  <sbe:message name="ApprovalsExpire" id="146" description="Since rules 16: ends up to 100 pending commands whose time is over">
    <field name="head" id="1" type="CommandHead"/>
  </sbe:message>
  <sbe:message name="ControlLoosen" id="147" description="Since rules 16: asks for a second key to loosen a control. The approving request makes the change">
    <field name="head" id="1" type="CommandHead"/>
    <field name="asset" id="2" type="Asset" description="Empty with Busts"/>
    <field name="amount" id="3" type="WideDecimal8" description="The new limit, unless isRemoved"/>
    <field name="control" id="4" type="ApprovalControl"/>
    <field name="isRemoved" id="5" type="Boolean"/>
  </sbe:message>
  <sbe:message name="BalanceSet" id="148" description="Since rules 16: sets an opening balance, while no money has moved except first deposits">
    <field name="head" id="1" type="CommandHead"/>
    <field name="account" id="2" type="Account"/>
    <field name="firm" id="3" type="uint32"/>
    <field name="asset" id="4" type="Asset"/>
    <field name="amount" id="5" type="WideDecimal8"/>
  </sbe:message>
  <sbe:message name="InstrumentArchive" id="149" description="Since rules 16: takes a closed instrument out of all lists, for good">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
  </sbe:message>
  <sbe:message name="AssetRename" id="150" description="Since rules 16: gives an asset another name. Its code stays">
    <field name="head" id="1" type="CommandHead"/>
    <field name="asset" id="2" type="Asset"/>
    <field name="name" id="3" type="AssetName"/>
  </sbe:message>
  <sbe:message name="WebNotice" id="151" description="Since rules 16: what a web gateway tells the others about a signed request. For the engine it is a Heartbeat">
    <field name="head" id="1" type="CommandHead"/>
    <field name="requestHigh" id="2" type="uint64" description="With requestLow: identifies the request"/>
    <field name="requestLow" id="3" type="uint64"/>
    <field name="expiresMs" id="4" type="uint64" description="End of its recvWindow, milliseconds since 1970"/>
    <field name="value" id="5" type="uint32" description="The reason of a rejection, or the number of the copy that claims it"/>
    <field name="kind" id="6" type="uint8" description="1: the session's next message is the request; 2: it is rejected; 3: a copy claims it"/>
  </sbe:message>
  <sbe:message name="PartitionTransfer" id="152" description="Since rules 16: debits an account, once per reference, and queues a LinkCredit for another partition">
    <field name="head" id="1" type="CommandHead"/>
    <field name="reference" id="2" type="LedgerReference"/>
    <field name="asset" id="3" type="Asset"/>
    <field name="amount" id="4" type="WideDecimal8"/>
    <field name="fromAccount" id="5" type="Account"/>
    <field name="toAccount" id="6" type="Account"/>
    <field name="fromFirm" id="7" type="uint32"/>
    <field name="toFirm" id="8" type="uint32"/>
    <field name="toPartition" id="9" type="uint8"/>
  </sbe:message>
  <sbe:message name="LinkCredit" id="153" description="Since rules 16: credits the funds of another partition's PartitionTransfer, once per reference">
    <field name="head" id="1" type="CommandHead"/>
    <field name="reference" id="2" type="LedgerReference"/>
    <field name="asset" id="3" type="Asset" description="Its code in the partition of the transfer"/>
    <field name="assetName" id="4" type="AssetName"/>
    <field name="amount" id="5" type="WideDecimal8"/>
    <field name="fromAccount" id="6" type="Account"/>
    <field name="toAccount" id="7" type="Account"/>
    <field name="fromFirm" id="8" type="uint32"/>
    <field name="toFirm" id="9" type="uint32"/>
    <field name="isReturn" id="10" type="Boolean" description="The other partition could not credit it, so it goes back to fromAccount"/>
  </sbe:message>
  <sbe:message name="AuctionRelease" id="154" description="Operator, since rules 17: ends an extended auction">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
    <field name="price" id="3" type="Decimal8" description="The price range of the auction is widened to include it"/>
  </sbe:message>
  <sbe:message name="RecoverySet" id="155" description="Since rules 17: changes the causes for which the partition takes only cancels">
    <field name="head" id="1" type="CommandHead"/>
    <field name="begins" id="2" type="uint8" description="Sum of causes: 1 outage, 2 link, 4 queue, 8 operator, 16 restore"/>
    <field name="ends" id="3" type="uint8" description="Sum of causes"/>
  </sbe:message>
  <sbe:message name="RecoveryDefine" id="156" description="Since rules 17: when a recovery begins and ends">
    <field name="head" id="1" type="CommandHead"/>
    <field name="outageMs" id="2" type="uint32" description="Silence that counts as an outage"/>
    <field name="reopenMs" id="3" type="uint32" description="Time for cancels after it"/>
  </sbe:message>
  <sbe:message name="TimersHold" id="157" description="Since rules 17: lets the first commands after a gap in time precede the overdue timers">
    <field name="head" id="1" type="CommandHead"/>
    <field name="isHeld" id="2" type="Boolean" description="False releases the timers"/>
  </sbe:message>
  <sbe:message name="LinkPeer" id="158" description="Since rules 17: the process at the other end of a link">
    <field name="head" id="1" type="CommandHead"/>
    <field name="logId" id="2" type="uint64"/>
    <field name="term" id="3" type="uint64" description="0: the peer speaks version 1 of the link, which does not identify it"/>
    <field name="process" id="4" type="uint64" description="Random"/>
    <field name="timeline" id="5" type="uint32"/>
    <field name="epoch" id="6" type="uint32"/>
    <field name="rules" id="7" type="uint16"/>
    <field name="peer" id="8" type="uint8"/>
    <field name="isReplicated" id="9" type="Boolean" description="A cluster has elected it"/>
  </sbe:message>
  <sbe:message name="FundsRecall" id="159" description="Since rules 17: fetches funds from other partitions, until this much is available here">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
    <field name="amount" id="3" type="WideDecimal8"/>
  </sbe:message>
  <sbe:message name="LinkAsk" id="160" description="Since rules 17: asks for funds or for a share of a limit, or responds">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
    <field name="wanted" id="3" type="WideDecimal8" description="What must be available in partition 1"/>
    <field name="shortage" id="4" type="WideDecimal8" description="To a giver: what it should give. From it: what it has left. To the origin: what the venue lacks"/>
    <field name="number" id="5" type="uint64" description="Of the origin's asks"/>
    <field name="origin" id="6" type="uint8" description="Its partition"/>
    <field name="isInDebt" id="7" type="Boolean" description="To the origin: the account has a debt in partition 1, or the limit is exceeded there"/>
    <field name="wantsSpare" id="8" type="Boolean" description="Each giver adds half of what it has left"/>
    <field name="hasSkipped" id="9" type="Boolean" description="To the origin: a partition was down"/>
  </sbe:message>
  <sbe:message name="LinkFunds" id="161" description="Since rules 17: moves funds within one account, or a share of a limit. A negative amount is a debt">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
    <field name="amount" id="3" type="WideDecimal8"/>
    <field name="serial" id="4" type="uint64" description="Unused; 0"/>
    <field name="isReturn" id="5" type="Boolean" description="The sender lacks the account or asset"/>
    <field name="isRestated" id="6" type="Boolean" description="The sum of the sender's moves before this epoch, which it has booked already"/>
  </sbe:message>
  <sbe:message name="LinkDebt" id="162" description="Since rules 17: what an account owes in partition 1">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
    <field name="amount" id="3" type="WideDecimal8" description="0: the debt is paid"/>
  </sbe:message>
  <sbe:message name="ReferenceClaim" id="163" description="Since rules 17, in partition 1: leaves a ledger reference to another partition">
    <field name="head" id="1" type="CommandHead"/>
    <field name="reference" id="2" type="LedgerReference"/>
    <field name="partition" id="3" type="uint8"/>
  </sbe:message>
  <sbe:message name="LinkVolume" id="164" description="Since rules 17: the fee volume of an account in the partitions behind this link">
    <field name="head" id="1" type="CommandHead"/>
    <field name="firm" id="2" type="uint32"/>
    <field name="account" id="3" type="Account"/>
    <field name="volume" id="4" type="WideDecimal8" description="Its mantissa counts 10^-16"/>
  </sbe:message>
  <sbe:message name="FundsMove" id="165" description="Since rules 17, of a web gateway's session: moves available funds to a peer. A Heartbeat confirms it">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
    <field name="amount" id="3" type="Decimal8"/>
    <field name="toPartition" id="4" type="uint8"/>
  </sbe:message>
  <sbe:message name="LinkReports" id="166" description="Since rules 17: consecutive LinkReports of one frame. They follow the message in its slot, each as its difference to an earlier one">
    <field name="head" id="1" type="CommandHead"/>
    <field name="count" id="2" type="uint16"/>
  </sbe:message>
  <sbe:message name="LinkEpoch" id="167" description="Since rules 17: a further partition has restated its moves for a new epoch. From partition 1: all have">
    <field name="head" id="1" type="CommandHead"/>
    <field name="queued" id="2" type="uint64" description="Entries that the sender's log has queued in the epoch before"/>
    <field name="received" id="3" type="uint64" description="Entries that it has applied in that epoch"/>
    <field name="lastTradeId" id="4" type="uint64" description="Its last trade before this epoch; 0: none"/>
  </sbe:message>
  <sbe:message name="InstrumentMove" id="168" description="Since rules 17: a closed instrument without orders gets another partition">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
    <field name="partition" id="3" type="uint8"/>
  </sbe:message>
  <sbe:message name="LinkPosition" id="169" description="Since rules 17: what one partition has added to a position in an instrument that has left it">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
    <field name="number" id="3" type="uint32" description="That of its LinkHandover"/>
    <field name="firm" id="4" type="uint32"/>
    <field name="account" id="5" type="Account"/>
    <field name="quantity" id="6" type="WideDecimal8"/>
    <field name="fromPartition" id="7" type="uint8"/>
    <field name="toPartition" id="8" type="uint8"/>
  </sbe:message>
  <sbe:message name="LinkHandover" id="170" description="Since rules 17: follows the positions of an instrument that moves, with its prices">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
    <field name="number" id="3" type="uint32" description="Counts the moves of the instrument, up to the last one away from fromPartition"/>
    <field name="lastPrice" id="4" type="Decimal8Null"/>
    <field name="marketPrice" id="5" type="Decimal8Null"/>
    <field name="referencePrice" id="6" type="Decimal8Null"/>
    <field name="fromPartition" id="7" type="uint8"/>
    <field name="toPartition" id="8" type="uint8"/>
    <field name="isRelayed" id="9" type="Boolean" description="A later holder passes it on, so it gives no custody"/>
  </sbe:message>
  <sbe:message name="AuctionRulesDefine" id="171" description="Since rules 18: how extended auctions end">
    <field name="head" id="1" type="CommandHead"/>
    <field name="waitsForOperator" id="2" type="Boolean" description="No extension widens the price range"/>
  </sbe:message>
  <sbe:message name="IdsSkip" id="172" description="Since rules 18: skips the ExecIDs and trade ids that a lost end of the log may have used">
    <field name="head" id="1" type="CommandHead"/>
    <field name="resumesAt" id="2" type="uint64" description="Time of the start. Its batch can have an earlier one"/>
    <field name="timeline" id="3" type="uint32" description="Timeline of the log. A later one skips more"/>
  </sbe:message>
  <sbe:message name="IsolationDefine" id="173" description="Since rules 18: whether a further partition trades without partition 1">
    <field name="head" id="1" type="CommandHead"/>
    <field name="haltsDirectSessions" id="2" type="Boolean" description="It begins a recovery even if a direct session is connected. Since rules 22, null (255): only if a routed session has open orders"/>
  </sbe:message>
  <sbe:message name="LinkCensus" id="174" description="Since rules 18: visits each partition twice, to bound what was available of a balance in between">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
    <field name="sum" id="3" type="WideDecimal8" description="In the second lap: the highest booked amounts that were available"/>
    <field name="number" id="4" type="uint64" description="Of the origin's censuses"/>
    <field name="origin" id="5" type="uint8" description="Its partition"/>
    <field name="toPartition" id="6" type="uint8" description="The next to visit"/>
    <field name="isSecondLap" id="7" type="Boolean"/>
    <field name="hasSkipped" id="8" type="Boolean" description="The sum lacks a partition"/>
  </sbe:message>
  <sbe:message name="LinkFetch" id="175" description="Since rules 18: a LinkAsk whose spare has a bound. The response is a LinkAsk">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
    <field name="wanted" id="3" type="WideDecimal8"/>
    <field name="shortage" id="4" type="WideDecimal8"/>
    <field name="spareMax" id="5" type="WideDecimal8" description="A giver adds half of what it has left, up to this"/>
    <field name="number" id="6" type="uint64"/>
    <field name="origin" id="7" type="uint8"/>
  </sbe:message>
  <sbe:message name="LinkRefund" id="176" description="Since rules 18: the sender has returned what its last ask brought. Partition 1 passes it on to the givers">
    <field name="head" id="1" type="CommandHead"/>
    <field name="balance" id="2" type="BalanceName"/>
  </sbe:message>
  <sbe:message name="LinkHalt" id="177" description="Since rules 18: the operator has halted or resumed an instrument">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
    <field name="isHalted" id="3" type="Boolean"/>
  </sbe:message>
  <sbe:message name="LinkRecap" id="178" description="Since rules 18: the last trade and auction results of an instrument that moves">
    <field name="head" id="1" type="CommandHead"/>
    <field name="instrument" id="2" type="uint32"/>
    <field name="toPartition" id="3" type="uint8"/>
    <field name="tradeId" id="4" type="uint64"/>
    <field name="tradePrice" id="5" type="Decimal8"/>
    <field name="tradeQty" id="6" type="Decimal8"/>
    <field name="tradeTime" id="7" type="uint64"/>
    <field name="opening" id="8" type="AuctionRecap"/>
    <field name="closing" id="9" type="AuctionRecap"/>
  </sbe:message>
  <sbe:message name="LinkStall" id="179" description="Since rules 19: whether the link to partition 1 is down only because a log does not commit">
    <field name="head" id="1" type="CommandHead"/>
    <field name="isStalled" id="2" type="Boolean"/>
    <field name="isOwn" id="3" type="Boolean" description="This log has stalled, and not that of partition 1"/>
  </sbe:message>
  <sbe:message name="DeadManTerms" id="180" description="Since rules 19: extends a LinkSession">
    <field name="deadManMs" id="1" type="uint32" description="0: the session has no dead-man timer"/>
  </sbe:message>
  <sbe:message name="AuctionFeesDefine" id="181" description="Since rules 21: the fees of an uncross">
    <field name="head" id="1" type="CommandHead"/>
    <field name="paysRebates" id="2" type="Boolean" description="Otherwise a negative maker rate counts as 0"/>
  </sbe:message>
  <sbe:message name="Annotation" id="106" description="Since rules 17: the regulatory fields of an order, which its reports return">
    <field name="fields" id="1" type="AnnotationBytes"/>
  </sbe:message>
  <sbe:message name="AnnotatedDetails" id="107" description="Since rules 17: OrderDetails and Annotation in one event">
    <field name="packed" id="1" type="PackedDetails"/>
  </sbe:message>
  <sbe:message name="CancelTerms" id="108" description="Since rules 22: a restriction of a cancel">
    <field name="hasTraded" id="1" type="Boolean" description="Whether the order must have traded, or must not"/>
  </sbe:message>
</sbe:messageSchema>
