AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: the network, on which all other stacks stand. Three zones; the exchange and its records are in private subnets, and only load
  balancers are public. Exports what the other stacks need.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: Name of the venue, in front of everything that these stacks make
  Range:
    Type: String
    Default: 10.40.0.0/16
    AllowedPattern: "10\\.[0-9]{1,3}\\.0\\.0/16"
    Description: Addresses of the network. Members that connect privately must not use them themselves
  Peering:
    Type: String
    Default: ""
    AllowedPattern: "(pcx-.+)?"
    Description: Peering connection with the network of the second region. `deploy standby` sets it
  OtherRange:
    Type: String
    Default: 10.41.0.0/16
    Description: Addresses of that network
  ZoneIds:
    Type: String
    Default: ",,"
    AllowedPattern: ",,|[a-z0-9-]+,[a-z0-9-]+,[a-z0-9-]+"
    Description: Zones a, b and c, such as euc1-az2,euc1-az3,euc1-az1. By default the account's first three. Cannot be changed
  NatGateways:
    Type: String
    Default: three
    AllowedValues: [one, three]
    Description: With one, the loss of zone a ends shells, metrics and new hosts in all zones

Conditions:
  HasPeering: !Not [!Equals [!Ref Peering, ""]]
  HasZoneIds: !Not [!Equals [!Ref ZoneIds, ",,"]]
  HasThreeGateways: !Equals [!Ref NatGateways, three]

Resources:
  Network:
    Type: AWS::EC2::VPC
    Properties:
      CidrBlock: !Ref Range
      EnableDnsHostnames: true
      EnableDnsSupport: true
      Tags: [{ Key: Name, Value: !Ref Venue }]

  # --- Subnets: /20 each. Zone A has all hosts of the exchange unless they are spread.

  CoreA:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [0, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [0, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [0, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-core-a" }]
  CoreB:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [1, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [1, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [1, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-core-b" }]
  CoreC:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [2, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [2, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [2, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-core-c" }]
  ServicesA:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [0, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [0, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [3, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-services-a" }]
  ServicesB:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [1, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [1, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [4, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-services-b" }]
  ServicesC:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [2, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [2, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [5, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-services-c" }]
  PublicA:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [0, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [0, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [6, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-public-a" }]
  PublicB:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [1, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [1, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [7, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-public-b" }]
  PublicC:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      AvailabilityZone: !If [HasZoneIds, !Ref "AWS::NoValue", !Select [2, !GetAZs ""]]
      AvailabilityZoneId: !If [HasZoneIds, !Select [2, !Split [",", !Ref ZoneIds]], !Ref "AWS::NoValue"]
      CidrBlock: !Select [8, !Cidr [!Ref Range, 9, 12]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-public-c" }]

  # --- Ways in and out

  Internet:
    Type: AWS::EC2::InternetGateway
  InternetOfNetwork:
    Type: AWS::EC2::VPCGatewayAttachment
    Properties: { VpcId: !Ref Network, InternetGatewayId: !Ref Internet }
  PublicRoutes:
    Type: AWS::EC2::RouteTable
    Properties:
      VpcId: !Ref Network
      Tags: [{ Key: Name, Value: !Sub "${Venue}-public" }]
  ToInternet:
    Type: AWS::EC2::Route
    DependsOn: InternetOfNetwork
    Properties:
      RouteTableId: !Ref PublicRoutes
      DestinationCidrBlock: 0.0.0.0/0
      GatewayId: !Ref Internet
  PublicARoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref PublicA, RouteTableId: !Ref PublicRoutes }
  PublicBRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref PublicB, RouteTableId: !Ref PublicRoutes }
  PublicCRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref PublicC, RouteTableId: !Ref PublicRoutes }

  # Shells, metrics, secrets and packages go through the NAT gateway of their own zone. Orders do not.
  AddressOut:
    Type: AWS::EC2::EIP
    DependsOn: InternetOfNetwork
    Properties: { Domain: vpc }
  WayOut:
    Type: AWS::EC2::NatGateway
    Properties: { AllocationId: !GetAtt AddressOut.AllocationId, SubnetId: !Ref PublicA }
  PrivateRoutes:
    Type: AWS::EC2::RouteTable
    Properties:
      VpcId: !Ref Network
      Tags: [{ Key: Name, Value: !Sub "${Venue}-private" }]
  ThroughWayOut:
    Type: AWS::EC2::Route
    Properties:
      RouteTableId: !Ref PrivateRoutes
      DestinationCidrBlock: 0.0.0.0/0
      NatGatewayId: !Ref WayOut
  ToOtherRegion:
    Type: AWS::EC2::Route
    Condition: HasPeering
    Properties: { RouteTableId: !Ref PrivateRoutes, DestinationCidrBlock: !Ref OtherRange, VpcPeeringConnectionId: !Ref Peering }
  AddressOutB:
    Type: AWS::EC2::EIP
    Condition: HasThreeGateways
    DependsOn: InternetOfNetwork
    Properties: { Domain: vpc }
  WayOutB:
    Type: AWS::EC2::NatGateway
    Condition: HasThreeGateways
    Properties: { AllocationId: !GetAtt AddressOutB.AllocationId, SubnetId: !Ref PublicB }
  PrivateRoutesB:
    Type: AWS::EC2::RouteTable
    Properties:
      VpcId: !Ref Network
      Tags: [{ Key: Name, Value: !Sub "${Venue}-private-b" }]
  ThroughWayOutB:
    Type: AWS::EC2::Route
    Properties:
      RouteTableId: !Ref PrivateRoutesB
      DestinationCidrBlock: 0.0.0.0/0
      NatGatewayId: !If [HasThreeGateways, !Ref WayOutB, !Ref WayOut]
  ToOtherRegionB:
    Type: AWS::EC2::Route
    Condition: HasPeering
    Properties: { RouteTableId: !Ref PrivateRoutesB, DestinationCidrBlock: !Ref OtherRange, VpcPeeringConnectionId: !Ref Peering }
  AddressOutC:
    Type: AWS::EC2::EIP
    Condition: HasThreeGateways
    DependsOn: InternetOfNetwork
    Properties: { Domain: vpc }
  WayOutC:
    Type: AWS::EC2::NatGateway
    Condition: HasThreeGateways
    Properties: { AllocationId: !GetAtt AddressOutC.AllocationId, SubnetId: !Ref PublicC }
  PrivateRoutesC:
    Type: AWS::EC2::RouteTable
    Properties:
      VpcId: !Ref Network
      Tags: [{ Key: Name, Value: !Sub "${Venue}-private-c" }]
  ThroughWayOutC:
    Type: AWS::EC2::Route
    Properties:
      RouteTableId: !Ref PrivateRoutesC
      DestinationCidrBlock: 0.0.0.0/0
      NatGatewayId: !If [HasThreeGateways, !Ref WayOutC, !Ref WayOut]
  ToOtherRegionC:
    Type: AWS::EC2::Route
    Condition: HasPeering
    Properties: { RouteTableId: !Ref PrivateRoutesC, DestinationCidrBlock: !Ref OtherRange, VpcPeeringConnectionId: !Ref Peering }
  CoreARoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref CoreA, RouteTableId: !Ref PrivateRoutes }
  CoreBRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref CoreB, RouteTableId: !Ref PrivateRoutesB }
  CoreCRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref CoreC, RouteTableId: !Ref PrivateRoutesC }
  ServicesARoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref ServicesA, RouteTableId: !Ref PrivateRoutes }
  ServicesBRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref ServicesB, RouteTableId: !Ref PrivateRoutesB }
  ServicesCRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref ServicesC, RouteTableId: !Ref PrivateRoutesC }

  # Storage is reached without leaving the network, and without a price for each byte.
  Storage:
    Type: AWS::EC2::VPCEndpoint
    Properties:
      VpcId: !Ref Network
      VpcEndpointType: Gateway
      ServiceName: !Sub "com.amazonaws.${AWS::Region}.s3"
      RouteTableIds: [!Ref PrivateRoutes, !Ref PrivateRoutesB, !Ref PrivateRoutesC]

Outputs:
  Network: { Value: !Ref Network, Export: { Name: !Sub "${Venue}-network" } }
  PrivateRoutes: { Value: !Ref PrivateRoutes, Export: { Name: !Sub "${Venue}-private-routes" } }
  PrivateRoutesB: { Value: !Ref PrivateRoutesB, Export: { Name: !Sub "${Venue}-private-routes-b" } }
  PrivateRoutesC: { Value: !Ref PrivateRoutesC, Export: { Name: !Sub "${Venue}-private-routes-c" } }
  Range: { Value: !Ref Range, Export: { Name: !Sub "${Venue}-range" } }
  CoreA: { Value: !Ref CoreA, Export: { Name: !Sub "${Venue}-core-a" } }
  CoreB: { Value: !Ref CoreB, Export: { Name: !Sub "${Venue}-core-b" } }
  CoreC: { Value: !Ref CoreC, Export: { Name: !Sub "${Venue}-core-c" } }
  ZoneA: { Value: !GetAtt CoreA.AvailabilityZone, Export: { Name: !Sub "${Venue}-zone-a" } }
  ZoneB: { Value: !GetAtt CoreB.AvailabilityZone, Export: { Name: !Sub "${Venue}-zone-b" } }
  ZoneC: { Value: !GetAtt CoreC.AvailabilityZone, Export: { Name: !Sub "${Venue}-zone-c" } }
  HostsZoneId:
    Description: Zone a by its id, which is the same in all accounts. It has all hosts of the exchange, unless core has Zones=three
    Value: !GetAtt CoreA.AvailabilityZoneId
  Services:
    Value: !Join [",", [!Ref ServicesA, !Ref ServicesB, !Ref ServicesC]]
    Export: { Name: !Sub "${Venue}-services" }
  Public:
    Value: !Join [",", [!Ref PublicA, !Ref PublicB, !Ref PublicC]]
    Export: { Name: !Sub "${Venue}-public" }
