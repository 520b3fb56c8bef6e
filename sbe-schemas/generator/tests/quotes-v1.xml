<?xml version="1.0" encoding="UTF-8"?>
<!-- Every construct that the generator knows, in the second version of a schema; quotes-v0.xml is the first. -->
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="quotes" id="77" version="1"
    semanticVersion="1.1" byteOrder="littleEndian" description="Quotes, for tests only">
  <types>
    <composite name="messageHeader">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="groupSizeEncoding">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="numInGroup" primitiveType="uint16"/>
    </composite>
    <composite name="SmallGroup">
      <type name="blockLength" primitiveType="uint8"/>
      <type name="numInGroup" primitiveType="uint8"/>
    </composite>
    <composite name="VarText">
      <type name="length" primitiveType="uint16"/>
      <type name="varData" primitiveType="char" length="0" characterEncoding="UTF-8"/>
    </composite>
    <composite name="VarBytes">
      <type name="length" primitiveType="uint8"/>
      <type name="varData" primitiveType="uint8" length="0"/>
    </composite>
    <composite name="Cents" description="A price in hundredths">
      <type name="mantissa" primitiveType="int32"/>
      <type name="exponent" primitiveType="int8" presence="constant">-2</type>
    </composite>
    <composite name="CentsNull">
      <type name="mantissa" primitiveType="int32" presence="optional" nullValue="-1"/>
      <type name="exponent" primitiveType="int8" presence="constant">-2</type>
    </composite>
    <!-- Refers to types below it, has a gap, an inline enum and a composite inside. -->
    <composite name="Origin">
      <type name="desk" primitiveType="uint16"/>
      <ref name="kind" type="Kind" offset="4"/>
      <enum name="region" encodingType="uint16">
        <validValue name="East">300</validValue>
        <validValue name="West">301</validValue>
      </enum>
      <composite name="clock">
        <type name="unit" primitiveType="uint8" presence="constant">9</type>
        <type name="at" primitiveType="uint64"/>
      </composite>
    </composite>
    <type name="Level" primitiveType="uint16" presence="optional" nullValue="999"/>
    <type name="Delta" primitiveType="int8" presence="optional"/>
    <type name="Venue" primitiveType="char" presence="constant" length="6" description="Where">PORT</type>
    <type name="Name" primitiveType="char" length="5"/>
    <type name="Weights" primitiveType="int16" length="3"/>
    <type name="Byte" primitiveType="uint8" minValue="1" maxValue="9"/>
    <enum name="Kind" encodingType="char">
      <validValue name="Firm">F</validValue>
      <validValue name="Indicative">I</validValue>
      <validValue name="Auction" sinceVersion="1">A</validValue>
    </enum>
    <enum name="Side" encodingType="Byte">
      <validValue name="buy">1</validValue>
      <validValue name="sell">2</validValue>
    </enum>
    <set name="Flags" encodingType="uint32">
      <choice name="allOrNone">0</choice>
      <choice name="Hidden">31</choice>
    </set>
  </types>
  <sbe:message name="Quote" id="1" blockLength="48" description="Two blocks, nested groups, var-data at both levels">
    <field name="quoteId" id="1" type="uint64"/>
    <field name="side" id="2" type="Side"/>
    <field name="venue" id="3" type="Venue"/>
    <field name="maker" id="4" type="Side" presence="constant" valueRef="Side.sell"/>
    <field name="price" id="5" type="CentsNull" offset="12"/>
    <field name="origin" id="6" type="Origin"/>
    <field name="level" id="7" type="Level" offset="36" sinceVersion="1"/>
    <field name="flags" id="8" type="Flags" offset="40" sinceVersion="1"/>
    <group name="legs" id="10" dimensionType="groupSizeEncoding" description="What it is made of">
      <field name="symbol" id="11" type="Name"/>
      <field name="ratio" id="12" type="Delta"/>
      <field name="limit" id="13" type="Cents" sinceVersion="1"/>
      <group name="fills" id="20" dimensionType="SmallGroup" blockLength="6">
        <field name="qty" id="21" type="uint32" offset="1"/>
        <data name="memo" id="22" type="VarBytes"/>
      </group>
      <data name="note" id="14" type="VarText"/>
    </group>
    <data name="text" id="15" type="VarText"/>
    <data name="trail" id="16" type="VarBytes" sinceVersion="1"/>
  </sbe:message>
  <sbe:message name="Basket" id="2">
    <field name="weights" id="1" type="Weights"/>
    <field name="mark" id="2" type="char"/>
    <group name="parts" id="3">
      <field name="name" id="4" type="Name"/>
    </group>
    <group name="extras" id="5" sinceVersion="1">
      <field name="name" id="6" type="Name"/>
    </group>
  </sbe:message>
  <sbe:message name="Ping" id="3" blockLength="20">
    <field name="at" id="1" type="uint32" offset="2"/>
    <field name="flags" id="2" type="Flags" offset="8"/>
    <field name="hops" id="3" type="uint16" offset="16" sinceVersion="1"/>
  </sbe:message>
  <sbe:message name="Pong" id="4" sinceVersion="1">
    <field name="at" id="1" type="uint32"/>
  </sbe:message>
</sbe:messageSchema>
