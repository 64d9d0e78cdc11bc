AWSTemplateFormatVersion: "2010-09-09"
Description: >-
  A fixed address for miners in front of a sn17 edge. Elastic IPs on a network load balancer, and containers behind it
  that answer every request with 307 and the edge's name. A stack of its own, so that the address outlives the network's.

# The chain publishes a validator as an IPv4 address and a port, and miners post plain HTTP to it, which serverless hosts
# do not offer. Why not an application load balancer:
#
# * Its redirect action knows 301 and 302 only, after which a miner's client sends a GET without its body.
# * It has no address of its own.
# * An attribute that compliance rules like to switch on, routing.http.drop_invalid_header_fields.enabled, drops every
#   header with an underscore: all of a miner's signature (bt_header_dendrite_…). Whoever puts one in between all the
#   same must leave it off.

Parameters:
  EdgeUrl:
    Type: String
    AllowedPattern: ^https://[A-Za-z0-9.:/_-]+$
    Description: Where miners are sent, such as the Worker's URL.
  Image:
    Type: String
    AllowedPattern: ^[0-9]{12}\.dkr\.ecr\.[a-z0-9-]+\.amazonaws\.com/[a-z0-9._/-]+[:@][A-Za-z0-9._:-]+$
    Description: The redirector's image in ECR (arm64), with tag or digest. `sn17-aws deploy --front` pushes it.
  Network:
    Type: AWS::EC2::VPC::Id
    Description: A network with two public subnets; an account's default one will do.
  SubnetA:
    Type: AWS::EC2::Subnet::Id
    Description: A public subnet; the address in it is the one to publish.
  SubnetB:
    Type: AWS::EC2::Subnet::Id
    Description: A public subnet in another zone; the address in it is the spare one.
  Tasks:
    Type: Number
    Default: 2
    MinValue: 2
    MaxValue: 20
    Description: Containers. One of them takes thousands of redirects a second; two outlive a zone.
  DeletionProtection:
    Type: String
    Default: "true"
    AllowedValues: ["false", "true"]
    Description: Whether the load balancer is protected. Say false in the first deployment, so that a failed one can roll back.
  AlarmTopic:
    Type: String
    AllowedPattern: ^arn:aws[a-z-]*:sns:.+$
    Description: ARN of the topic that alarms go to, the output AlarmTopicArn of the network's stack.
  LogRetentionDays:
    Type: Number
    Default: 30
    AllowedValues: [1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731]
    Description: Days that logs are kept.

Resources:
  # ---- Addresses: kept when the stack goes, because one of them is on the chain --------------------------------------

  AddressA:
    Type: AWS::EC2::EIP
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Domain: vpc
      Tags: [{ Key: Name, Value: !Sub "${AWS::StackName}-a" }]

  AddressB:
    Type: AWS::EC2::EIP
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Domain: vpc
      Tags: [{ Key: Name, Value: !Sub "${AWS::StackName}-b" }]

  # ---- The load balancer ---------------------------------------------------------------------------------------------

  LoadBalancer:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Metadata:
      checkov:
        skip:
          - id: CKV_AWS_91
            comment: Network load balancers log TLS connections only, and miners use none.
    Properties:
      Type: network
      Scheme: internet-facing
      IpAddressType: ipv4
      SecurityGroups: [!Ref FrontSecurityGroup]
      SubnetMappings:
        - { SubnetId: !Ref SubnetA, AllocationId: !GetAtt AddressA.AllocationId }
        - { SubnetId: !Ref SubnetB, AllocationId: !GetAtt AddressB.AllocationId }
      LoadBalancerAttributes:
        - { Key: deletion_protection.enabled, Value: !Ref DeletionProtection }
        # Either address reaches the containers of both zones.
        - { Key: load_balancing.cross_zone.enabled, Value: "true" }

  Listener:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties:
      LoadBalancerArn: !Ref LoadBalancer
      Port: 4443
      Protocol: TCP
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref Targets }]

  Targets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: !Ref Network
      TargetType: ip
      Port: 4443
      Protocol: TCP
      # Whether the container answers. If the edge does not, another container would be no help: docs/operators/edges.md
      # says what watches over it.
      HealthCheckProtocol: HTTP
      HealthCheckPath: /healthz
      HealthCheckIntervalSeconds: 10
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      Matcher: { HttpCode: "200" }
      TargetGroupAttributes:
        # A redirect takes milliseconds, and what its client still sends 30 s at most.
        - { Key: deregistration_delay.timeout_seconds, Value: "30" }
        - { Key: deregistration_delay.connection_termination.enabled, Value: "true" }
        # Nothing is decided by address, and without it containers let nobody in but the load balancer.
        - { Key: preserve_client_ip.enabled, Value: "false" }

  FrontSecurityGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Miners from anywhere come in, and go on to the containers
      VpcId: !Ref Network
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 4443, ToPort: 4443, CidrIp: 0.0.0.0/0, Description: Miners }
      # Its rule is a resource of its own, since the two groups name each other; without this line AWS would allow all.
      SecurityGroupEgress:
        - { IpProtocol: tcp, FromPort: 4443, ToPort: 4443, CidrIp: 127.0.0.1/32, Description: Nobody }

  FrontToContainers:
    Type: AWS::EC2::SecurityGroupEgress
    Properties:
      GroupId: !GetAtt FrontSecurityGroup.GroupId
      IpProtocol: tcp
      FromPort: 4443
      ToPort: 4443
      DestinationSecurityGroupId: !GetAtt ContainerSecurityGroup.GroupId
      Description: Containers

  ContainerSecurityGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Containers answer the load balancer, and call nobody but AWS
      VpcId: !Ref Network
      SecurityGroupIngress:
        - IpProtocol: tcp
          FromPort: 4443
          ToPort: 4443
          SourceSecurityGroupId: !GetAtt FrontSecurityGroup.GroupId
          Description: The load balancer
      SecurityGroupEgress:
        - { IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: 0.0.0.0/0, Description: "ECR, CloudWatch" }

  # ---- The containers ------------------------------------------------------------------------------------------------

  Cluster:
    Type: AWS::ECS::Cluster
    Metadata:
      checkov:
        skip:
          - id: CKV_AWS_65
            comment: The load balancer's metrics say what alarms need, and Container Insights costs more than the containers.
    Properties:
      CapacityProviders: [FARGATE]

  Logs:
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  TaskDefinition:
    Type: AWS::ECS::TaskDefinition
    Properties:
      Family: !Sub "${AWS::StackName}-redirector"
      RequiresCompatibilities: [FARGATE]
      NetworkMode: awsvpc
      Cpu: "256"
      Memory: "512"
      RuntimePlatform: { CpuArchitecture: ARM64, OperatingSystemFamily: LINUX }
      # No task role: the redirector may do nothing in the account, and holds no secret.
      ExecutionRoleArn: !GetAtt ExecutionRole.Arn
      ContainerDefinitions:
        - Name: redirector
          Image: !Ref Image
          Essential: true
          ReadonlyRootFilesystem: true
          User: "65532"
          LinuxParameters: { Capabilities: { Drop: [ALL] } }
          # 2,048 connections at once, the redirector's own limit, and some files.
          Ulimits: [{ Name: nofile, SoftLimit: 4096, HardLimit: 4096 }]
          # Longer than the 28 s in which it lets connections finish.
          StopTimeout: 35
          PortMappings: [{ ContainerPort: 4443, Protocol: tcp }]
          Environment:
            - { Name: SN17_EDGE_URL, Value: !Ref EdgeUrl }
            # Without SN17_METRICS_LISTEN: nobody could fetch its counters here, and the load balancer has metrics.
            - { Name: RUST_LOG, Value: info }
          LogConfiguration:
            LogDriver: awslogs
            Options:
              awslogs-group: !Ref Logs
              awslogs-region: !Ref "AWS::Region"
              awslogs-stream-prefix: redirector

  Service:
    Type: AWS::ECS::Service
    DependsOn: Listener
    Properties:
      Cluster: !Ref Cluster
      TaskDefinition: !Ref TaskDefinition
      LaunchType: FARGATE
      PlatformVersion: LATEST
      DesiredCount: !Ref Tasks
      HealthCheckGracePeriodSeconds: 30
      LoadBalancers: [{ ContainerName: redirector, ContainerPort: 4443, TargetGroupArn: !Ref Targets }]
      NetworkConfiguration:
        AwsvpcConfiguration:
          # In place of a NAT gateway, to fetch the image; only the load balancer is let in.
          AssignPublicIp: ENABLED
          Subnets: [!Ref SubnetA, !Ref SubnetB]
          SecurityGroups: [!GetAtt ContainerSecurityGroup.GroupId]
      DeploymentConfiguration:
        MinimumHealthyPercent: 100
        MaximumPercent: 200
        DeploymentCircuitBreaker: { Enable: true, Rollback: true }
      EnableECSManagedTags: true
      PropagateTags: SERVICE

  ExecutionRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: { Service: ecs-tasks.amazonaws.com }
            Action: sts:AssumeRole
            Condition: { StringEquals: { "aws:SourceAccount": !Ref "AWS::AccountId" } }
      Policies:
        - PolicyName: start
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # AWS knows no resource for this action.
              - { Sid: Registry, Effect: Allow, Action: ecr:GetAuthorizationToken, Resource: "*" }
              - Sid: Image
                Effect: Allow
                Action: [ecr:BatchCheckLayerAvailability, ecr:BatchGetImage, ecr:GetDownloadUrlForLayer]
                # Account, region and repository as the image's address says them, without tag or digest.
                Resource: !Sub
                  - "arn:${AWS::Partition}:ecr:${Region}:${Account}:repository/${Repository}"
                  - Account: !Select [0, !Split [".", !Ref Image]]
                    Region: !Select [3, !Split [".", !Ref Image]]
                    Repository: !Select
                      - 0
                      - !Split
                        - "@"
                        - !Select [0, !Split [":", !Select [1, !Split [".amazonaws.com/", !Ref Image]]]]
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt Logs.Arn

  # ---- Alarms --------------------------------------------------------------------------------------------------------

  FrontDown:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: No container responds, so miners reach nothing. docs/runbooks/edge.md#front-down
      Namespace: AWS/NetworkELB
      MetricName: HealthyHostCount
      Dimensions:
        - { Name: LoadBalancer, Value: !GetAtt LoadBalancer.LoadBalancerFullName }
        - { Name: TargetGroup, Value: !GetAtt Targets.TargetGroupFullName }
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  FrontUnhealthy:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A container does not respond to its health checks. docs/runbooks/edge.md#front-down
      Namespace: AWS/NetworkELB
      MetricName: UnHealthyHostCount
      Dimensions:
        - { Name: LoadBalancer, Value: !GetAtt LoadBalancer.LoadBalancerFullName }
        - { Name: TargetGroup, Value: !GetAtt Targets.TargetGroupFullName }
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 10
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  FrontResets:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Containers reset connections, perhaps before miners have their responses. docs/runbooks/edge.md#front-resets
      Namespace: AWS/NetworkELB
      MetricName: TCP_Target_Reset_Count
      Dimensions: [{ Name: LoadBalancer, Value: !GetAtt LoadBalancer.LoadBalancerFullName }]
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 2
      Threshold: 500
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  NoMiners:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: For 15 minutes no connection has come in. docs/runbooks/edge.md#no-miners
      Namespace: AWS/NetworkELB
      MetricName: NewFlowCount_TCP
      Dimensions: [{ Name: LoadBalancer, Value: !GetAtt LoadBalancer.LoadBalancerFullName }]
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      # The metric is not there at all while nobody comes.
      TreatMissingData: breaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

Outputs:
  AddressToPublish:
    Description: The address for the validator's axon, with port 4443.
    Value: !Ref AddressA
  SpareAddress:
    Description: Reaches the same containers by the other zone; publish it while the first zone is down.
    Value: !Ref AddressB
  LogGroup:
    Description: Where redirectors log.
    Value: !Ref Logs
