<?xml version="1.0" encoding="UTF-8"?>
<!-- XChange, for Trade.java. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>portcullis</groupId>
  <artifactId>xchange-client</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.knowm.xchange</groupId>
      <artifactId>xchange-binance</artifactId>
      <version>5.2.2</version>
    </dependency>
  </dependencies>
</project>
