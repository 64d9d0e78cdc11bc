AWSTemplateFormatVersion: "2010-09-09"
Description: >-
  The workers of sn17, which score submissions. Part of template.yaml. GPU: EC2 instances behind a capacity
  provider. CPU: Fargate. Both mix Spot with on-demand capacity and have up to 120 s to finish when they are taken away.

Parameters:
  Stage:
    Type: String
    Description: The stage, for the names people see.
  Worker:
    Type: String
    AllowedValues: [GPU, CPU]
    Description: Where workers run.
  WorkerImage:
    Type: String
    AllowedPattern: ^[0-9]{12}\.dkr\.ecr\.[a-z0-9-]+\.amazonaws\.com/[a-z0-9._/-]+[:@][A-Za-z0-9._:-]+$
    Description: The scorer's image in ECR (x86_64), with tag or digest.
  WorkerMin:
    Type: Number
    AllowedValues: [0, 1]
    Description: Workers that run while nothing waits.
  OpenModelsOnly:
    Type: String
    Default: "false"
    AllowedValues: ["false", "true"]
    Description: Whether the workers ignore the image's own choice of models, so that they score like the function beside them.
  WorkerMax:
    Type: Number
    Default: 10
    MinValue: 1
    Description: Workers at most.
  WorkerInstanceTypes:
    Type: String
    Default: g6.xlarge,g5.xlarge,g6.2xlarge,g5.2xlarge
    AllowedPattern: ^(g4dn|g5|g6|g6e)\.[0-9]*xlarge(,(g4dn|g5|g6|g6e)\.[0-9]*xlarge){0,5}$
    ConstraintDescription: must be one to six g4dn, g5, g6 or g6e instance types, separated by commas
    Description: The types of GPU instances, separated by commas, the preferred type first.
  Spot:
    Type: String
    Default: "true"
    AllowedValues: ["true", "false"]
    Description: Whether most further containers run on Spot capacity, which is cheaper. An AWS project forbids Spot instances.
  OnDemandPercent:
    Type: Number
    Default: 30
    MinValue: 0
    MaxValue: 100
    Description: Share of GPU instances that are not Spot.
  GpuImage:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/ecs/optimized-ami/amazon-linux-2023/gpu/recommended/image_id
    Description: The machine image of GPU instances; AWS's own for ECS with NVIDIA's driver.
  LogRetentionDays: { Type: Number, Description: Days that logs are kept. }
  AlarmTopic: { Type: String, Description: ARN of the topic that alarms go to. }
  StackMetrics: { Type: String, Default: sn17, Description: Namespace of the metric WantedWorkers. }
  Table: { Type: String, Description: Name of the table. }
  TableArn: { Type: String, Description: ARN of the table. }
  Bucket: { Type: String, Description: Name of the bucket of blobs. }
  ScoringQueueUrl: { Type: String, Description: URL of the scoring queue. }
  ScoringQueueArn: { Type: String, Description: ARN of the scoring queue. }
  ScoringQueueName: { Type: String, Description: Name of the scoring queue. }
  JudgingQueueUrl: { Type: String, Default: "", Description: URL of the judging queue; needed for the built-in judge. }
  JudgingQueueArn:
    Type: String
    # A policy needs a resource; this one is no queue's.
    Default: arn:aws:sqs:us-east-1:000000000000:none
    Description: ARN of the judging queue; needed for the built-in judge.
  Judge: { Type: String, Default: "", Description: "Who judges: built-in, model or none; as JudgeUrl says if empty." }
  JudgeUrl: { Type: String, Description: The vision model's URL; empty for none. }
  Shards: { Type: Number, Description: Shards of the queues of open tasks and of the calendar of due items. }
  Policy: { Type: String, Description: The rules of the game as JSON text. }
  ValidatorHotkey: { Type: String, Description: The validator's SS58 address. }

Conditions:
  UsesSpot: !Equals [!Ref Spot, "true"]
  IsGpu: !Equals [!Ref Worker, GPU]
  UsesOpenModelsOnly: !Equals [!Ref OpenModelsOnly, "true"]
  MayHaveDuelists: !Not [!Equals [!Ref JudgeUrl, ""]]
  # CloudFormation has no loops without a transform. The commas pad the list, so that every index exists.
  HasInstanceType2: !Not [!Equals [!Select [1, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]], ""]]
  HasInstanceType3: !Not [!Equals [!Select [2, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]], ""]]
  HasInstanceType4: !Not [!Equals [!Select [3, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]], ""]]
  HasInstanceType5: !Not [!Equals [!Select [4, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]], ""]]
  HasInstanceType6: !Not [!Equals [!Select [5, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]], ""]]

Resources:
  # ---- Network: public subnets without any way in; a NAT gateway would cost more than a small worker ------------------

  Network:
    Type: AWS::EC2::VPC
    Properties:
      CidrBlock: 10.17.0.0/16
      EnableDnsSupport: true
      EnableDnsHostnames: true
      Tags: [{ Key: Name, Value: !Sub "sn17-${Stage}-workers" }]

  Internet:
    Type: AWS::EC2::InternetGateway

  InternetAttachment:
    Type: AWS::EC2::VPCGatewayAttachment
    Properties: { VpcId: !Ref Network, InternetGatewayId: !Ref Internet }

  SubnetA:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      CidrBlock: 10.17.0.0/20
      AvailabilityZone: !Select [0, !GetAZs ""]

  SubnetB:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Network
      CidrBlock: 10.17.16.0/20
      AvailabilityZone: !Select [1, !GetAZs ""]

  Routes:
    Type: AWS::EC2::RouteTable
    Properties: { VpcId: !Ref Network }

  DefaultRoute:
    Type: AWS::EC2::Route
    DependsOn: InternetAttachment
    Properties: { RouteTableId: !Ref Routes, DestinationCidrBlock: 0.0.0.0/0, GatewayId: !Ref Internet }

  SubnetARoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref SubnetA, RouteTableId: !Ref Routes }

  SubnetBRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref SubnetB, RouteTableId: !Ref Routes }

  # Splats and items stay inside AWS's network, without charge.
  S3Endpoint:
    Type: AWS::EC2::VPCEndpoint
    Properties:
      VpcId: !Ref Network
      VpcEndpointType: Gateway
      ServiceName: !Sub "com.amazonaws.${AWS::Region}.s3"
      RouteTableIds: [!Ref Routes]

  DynamoDbEndpoint:
    Type: AWS::EC2::VPCEndpoint
    Properties:
      VpcId: !Ref Network
      VpcEndpointType: Gateway
      ServiceName: !Sub "com.amazonaws.${AWS::Region}.dynamodb"
      RouteTableIds: [!Ref Routes]

  WorkerSecurityGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Workers call AWS over HTTPS and nobody calls them
      VpcId: !Ref Network
      SecurityGroupEgress:
        - { IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: 0.0.0.0/0, Description: "SQS, ECR, ECS, CloudWatch" }

  # ---- The worker ----------------------------------------------------------------------------------------------------

  Cluster:
    Type: AWS::ECS::Cluster
    Properties:
      # The duelists' scaling divides by its count of running tasks.
      ClusterSettings: [{ Name: containerInsights, Value: !If [MayHaveDuelists, enabled, disabled] }]

  ClusterCapacity:
    Type: AWS::ECS::ClusterCapacityProviderAssociations
    Properties:
      Cluster: !Ref Cluster
      # ECS cannot remove a provider that a service uses, as the service still does during an update from CPU to GPU.
      CapacityProviders: !If [IsGpu, [!Ref GpuCapacity, FARGATE, FARGATE_SPOT], [FARGATE, FARGATE_SPOT]]
      DefaultCapacityProviderStrategy: !If
        - IsGpu
        - - { CapacityProvider: !Ref GpuCapacity, Weight: 1 }
        - - { CapacityProvider: FARGATE, Base: 1, Weight: 1 }

  Logs:
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  TaskDefinition:
    Type: AWS::ECS::TaskDefinition
    Properties:
      Family: !Sub "sn17-${Stage}-scorer"
      RequiresCompatibilities: [!If [IsGpu, EC2, FARGATE]]
      # A task with its own interface on EC2 has no public address, so it shares the instance's.
      NetworkMode: !If [IsGpu, bridge, awsvpc]
      # What the smallest GPU instances (4 vCPU, 16 GiB) have left beside the ECS agent; on Fargate the pair it sells.
      Cpu: !If [IsGpu, "3584", "4096"]
      Memory: !If [IsGpu, "13312", "8192"]
      RuntimePlatform: { CpuArchitecture: X86_64, OperatingSystemFamily: LINUX }
      TaskRoleArn: !GetAtt TaskRole.Arn
      ExecutionRoleArn: !GetAtt ExecutionRole.Arn
      ContainerDefinitions:
        - Name: scorer
          Image: !Ref WorkerImage
          # An image of another release exits, and ECS rolls the update back. An image would ignore a variable that it does not know.
          Command: [--stack-release, "0.10.0"]
          Essential: true
          # The longest that Spot and Fargate leave a container between SIGTERM and SIGKILL.
          StopTimeout: 120
          # Models may take minutes to load.
          HealthCheck:
            Command: [CMD, scorer, healthy, --heartbeat, /tmp/sn17-heartbeat]
            Interval: 30
            Timeout: 5
            Retries: 2
            StartPeriod: 300
          ResourceRequirements: !If [IsGpu, [{ Type: GPU, Value: "1" }], !Ref "AWS::NoValue"]
          Environment:
            - { Name: SN17_STAGE, Value: !Ref Stage }
            - { Name: SN17_TABLE, Value: !Ref Table }
            - { Name: SN17_BUCKET, Value: !Ref Bucket }
            - { Name: SN17_SCORING_QUEUE_URL, Value: !Ref ScoringQueueUrl }
            - { Name: SN17_SHARDS, Value: !Ref Shards }
            - { Name: SN17_POLICY, Value: !Ref Policy }
            - !If [UsesOpenModelsOnly, { Name: SN17_MODELS, Value: open }, !Ref "AWS::NoValue"]
            - { Name: SN17_JUDGE, Value: !Ref Judge }
            - { Name: SN17_JUDGING_QUEUE_URL, Value: !Ref JudgingQueueUrl }
            # Empty where there is no vision model, which counts as unset. The scorer asks none, but its verdicts lead to one.
            - { Name: SN17_JUDGE_URL, Value: !Ref JudgeUrl }
            - { Name: SN17_VALIDATOR_HOTKEY, Value: !Ref ValidatorHotkey }
            # What a submission in hand may still take after SIGTERM; giving it back takes up to 5 s more. Fargate sends
            # SIGTERM 120 s before the end. EC2 takes a Spot instance 120 s after its notice, of which ECS needs some
            # until it stops the task.
            - { Name: SN17_DRAIN_SECS, Value: !If [IsGpu, "80", "110"] }
            # A worker that pays for a GPU and finds none is not to start: ECS tries elsewhere, or rolls back.
            - { Name: SN17_PROVIDER, Value: !If [IsGpu, cuda, cpu] }
            # The same for rendering.
            - { Name: SN17_REQUIRE_GPU, Value: !If [IsGpu, "true", "false"] }
            # The file that the health check above looks at.
            - { Name: SN17_HEARTBEAT, Value: /tmp/sn17-heartbeat }
            - { Name: AWS_REGION, Value: !Ref "AWS::Region" }
            - { Name: RUST_LOG, Value: info }
          LogConfiguration:
            LogDriver: awslogs
            Options:
              awslogs-group: !Ref Logs
              awslogs-region: !Ref "AWS::Region"
              awslogs-stream-prefix: scorer

  Service:
    Type: AWS::ECS::Service
    DependsOn: [ClusterCapacity, DefaultRoute, TaskProtectionPolicy]
    Properties:
      Cluster: !Ref Cluster
      TaskDefinition: !Ref TaskDefinition
      # No DesiredCount: a new service starts one worker, and afterwards scaling alone decides.
      CapacityProviderStrategy: !If
        - IsGpu
        - - { CapacityProvider: !Ref GpuCapacity, Weight: 1 }
        - # The first worker stays; of the others four in five are Spot.
          - { CapacityProvider: FARGATE, Base: 1, Weight: 1 }
          - !If [UsesSpot, { CapacityProvider: FARGATE_SPOT, Weight: 4 }, !Ref "AWS::NoValue"]
      NetworkConfiguration: !If
        - IsGpu
        - !Ref AWS::NoValue
        - AwsvpcConfiguration:
            AssignPublicIp: ENABLED
            Subnets: [!Ref SubnetA, !Ref SubnetB]
            SecurityGroups: [!Ref WorkerSecurityGroup]
      DeploymentConfiguration:
        # On an instance that drains, as at a Spot notice, ECS stops no task that it needs for this share until another
        # one is healthy elsewhere: at 100 the only worker would get no SIGTERM before its instance is gone. On Fargate,
        # a new account's 6 vCPU do not hold a second worker beside the one that it replaces. The price: a deployment may
        # leave a moment without workers, and submissions wait. The maximum rounds down, so that ECS does not start a second
        # worker while it waits for a single protected one.
        MinimumHealthyPercent: 0
        MaximumPercent: 150
        DeploymentCircuitBreaker: { Enable: true, Rollback: true }
      EnableECSManagedTags: true
      PropagateTags: SERVICE

  # ---- Permissions ---------------------------------------------------------------------------------------------------

  TaskRole:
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
        - PolicyName: scorer
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Submissions
                Effect: Allow
                Action:
                  - sqs:ChangeMessageVisibility
                  - sqs:DeleteMessage
                  - sqs:GetQueueAttributes
                  - sqs:ReceiveMessage
                  # A submission is sent again while the scoring process cannot start, so that it keeps its attempts.
                  - sqs:SendMessage
                Resource: [!Ref ScoringQueueArn, !Sub "${ScoringQueueArn}-clients"]
              # It opens files of strangers, so it sees no keys: duels, miners and tasks are all that it changes. A miner's
              # performance, and a result's ranking in its task's entry, are written in the same transaction.
              - Sid: Items
                Effect: Allow
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem, dynamodb:PutItem]
                Resource: !Ref TableArn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["D#*", "M#*", "T#*", "Z#entry", "Z#performance", "Z#track-record"] }
              # Who is registered is public. It tells whether a task has anybody left to wait for.
              - Sid: Roster
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !Ref TableArn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["X#roster"] }
              # A worker that runs elsewhere with these permissions reads the stack's release.
              - Sid: Release
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !Ref TableArn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["X#settings"] }
              - Sid: SplatsAndPictures
                Effect: Allow
                Action: s3:GetObject
                Resource:
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/submissions/*"
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/prompts/*"
                  # A late object is scored against the image of a task that may be kept by then.
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/kept/*/prompt"
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/library/*"
                  # An original may be checked after its splat has been filed.
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/objects/*"
              # Without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !Sub "arn:${AWS::Partition}:s3:::${Bucket}" }
              - Sid: Records
                Effect: Allow
                Action: [dynamodb:GetItem, dynamodb:PutItem]
                Resource: !Ref TableArn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: ["Z#health", "Z#originals", "Z#profiles", "Z#worker-note", "X#backlog-consumers"]
              # Whether a task has to end after a verdict, and why.
              - Sid: RecordsOfEndings
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !Ref TableArn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#entry", "Z#generator-errors", "Z#slowdown", "Z#uptime"] }
              - Sid: PresentMiners
                Effect: Allow
                Action: dynamodb:Query
                Resource: !Ref TableArn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#presence"] }
              - Sid: Previews
                Effect: Allow
                Action: [s3:AbortMultipartUpload, s3:PutObject]
                Resource: !Sub "arn:${AWS::Partition}:s3:::${Bucket}/previews/*"
              # What the built-in judge takes, looks at and writes.
              - Sid: Pairs
                Effect: Allow
                Action:
                  - sqs:ChangeMessageVisibility
                  - sqs:DeleteMessage
                  - sqs:GetQueueAttributes
                  - sqs:ReceiveMessage
                  # A comparison that has to wait is sent again.
                  - sqs:SendMessage
                Resource: [!Ref JudgingQueueArn, !Sub "${JudgingQueueArn}-clients"]
              - { Sid: Judged, Effect: Allow, Action: s3:GetObject, Resource: !Sub "arn:${AWS::Partition}:s3:::${Bucket}/previews/*" }
              - Sid: Duels
                Effect: Allow
                Action: [s3:AbortMultipartUpload, s3:PutObject]
                Resource: !Sub "arn:${AWS::Partition}:s3:::${Bucket}/duels/*"

  # A container protects its own task from scale-in while it holds a message. The ECS agent makes the call with this role.
  TaskProtectionPolicy:
    Type: AWS::IAM::Policy
    Properties:
      Roles: [!Ref TaskRole]
      PolicyName: task-protection
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: [ecs:GetTaskProtection, ecs:UpdateTaskProtection]
            # A task's id is not known before it starts.
            Resource: !Sub "arn:${AWS::Partition}:ecs:${AWS::Region}:${AWS::AccountId}:task/${Cluster}/*"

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
                  - Account: !Select [0, !Split [".", !Ref WorkerImage]]
                    Region: !Select [3, !Split [".", !Ref WorkerImage]]
                    Repository: !Select
                      - 0
                      - !Split
                        - "@"
                        - !Select [0, !Split [":", !Select [1, !Split [".amazonaws.com/", !Ref WorkerImage]]]]
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt Logs.Arn

  # ---- Scaling -------------------------------------------------------------------------------------------------------

  Scaling:
    Type: AWS::ApplicationAutoScaling::ScalableTarget
    Properties:
      ServiceNamespace: ecs
      ScalableDimension: ecs:service:DesiredCount
      ResourceId: !Sub "service/${Cluster}/${Service.Name}"
      MinCapacity: !Ref WorkerMin
      MaxCapacity: !Ref WorkerMax

  # Sets the number of workers to the sweeper's number (docs/design/aws.md). A policy has at most 20 steps,
  # so larger numbers are rounded up. The scalable target keeps the result between WorkerMin and WorkerMax.
  WantedScaling:
    Type: AWS::ApplicationAutoScaling::ScalingPolicy
    Properties:
      PolicyName: wanted-workers
      PolicyType: StepScaling
      ScalingTargetId: !Ref Scaling
      StepScalingPolicyConfiguration:
        AdjustmentType: ExactCapacity
        MetricAggregationType: Maximum
        Cooldown: 60
        StepAdjustments:
          - { MetricIntervalLowerBound: 0, MetricIntervalUpperBound: 1, ScalingAdjustment: 0 }
          - { MetricIntervalLowerBound: 1, MetricIntervalUpperBound: 2, ScalingAdjustment: 1 }
          - { MetricIntervalLowerBound: 2, MetricIntervalUpperBound: 3, ScalingAdjustment: 2 }
          - { MetricIntervalLowerBound: 3, MetricIntervalUpperBound: 4, ScalingAdjustment: 3 }
          - { MetricIntervalLowerBound: 4, MetricIntervalUpperBound: 5, ScalingAdjustment: 4 }
          - { MetricIntervalLowerBound: 5, MetricIntervalUpperBound: 6, ScalingAdjustment: 5 }
          - { MetricIntervalLowerBound: 6, MetricIntervalUpperBound: 7, ScalingAdjustment: 6 }
          - { MetricIntervalLowerBound: 7, MetricIntervalUpperBound: 8, ScalingAdjustment: 7 }
          - { MetricIntervalLowerBound: 8, MetricIntervalUpperBound: 9, ScalingAdjustment: 8 }
          - { MetricIntervalLowerBound: 9, MetricIntervalUpperBound: 10, ScalingAdjustment: 9 }
          - { MetricIntervalLowerBound: 10, MetricIntervalUpperBound: 11, ScalingAdjustment: 10 }
          - { MetricIntervalLowerBound: 11, MetricIntervalUpperBound: 13, ScalingAdjustment: 12 }
          - { MetricIntervalLowerBound: 13, MetricIntervalUpperBound: 15, ScalingAdjustment: 14 }
          - { MetricIntervalLowerBound: 15, MetricIntervalUpperBound: 17, ScalingAdjustment: 16 }
          - { MetricIntervalLowerBound: 17, MetricIntervalUpperBound: 21, ScalingAdjustment: 20 }
          - { MetricIntervalLowerBound: 21, MetricIntervalUpperBound: 25, ScalingAdjustment: 24 }
          - { MetricIntervalLowerBound: 25, MetricIntervalUpperBound: 33, ScalingAdjustment: 32 }
          - { MetricIntervalLowerBound: 33, MetricIntervalUpperBound: 41, ScalingAdjustment: 40 }
          - { MetricIntervalLowerBound: 41, MetricIntervalUpperBound: 49, ScalingAdjustment: 48 }
          - { MetricIntervalLowerBound: 49, ScalingAdjustment: !Ref WorkerMax }

  # CloudWatch repeats a scaling action every minute while its alarm is in the state ALARM.
  WantedWorkers:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: >-
        Always in the state ALARM, which is no fault: it passes the wanted number of workers to the scaling policy.
        docs/runbooks/aws.md#no-worker
      Namespace: !Ref StackMetrics
      MetricName: WantedWorkers
      # Two sweeps can fall into one minute.
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      Threshold: 0
      ComparisonOperator: GreaterThanOrEqualToThreshold
      # A late or missing number changes nothing.
      TreatMissingData: missing
      AlarmActions: [!Ref WantedScaling]

  NoWorkerForLong:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The oldest submission has waited 15 minutes. docs/runbooks/aws.md#no-worker
      Namespace: AWS/SQS
      MetricName: ApproximateAgeOfOldestMessage
      Dimensions: [{ Name: QueueName, Value: !Ref ScoringQueueName }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 3
      Threshold: 900
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # A submission that a worker gives up is settled and leaves no dead letter, so its line in the log is counted.
  GivenUp:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref Logs
      FilterPattern: '{ $.message = "scoring failed for good" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: SubmissionsGivenUp, MetricValue: "1", Unit: Count }

  SubmissionsGivenUp:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Scoring failed for good. docs/runbooks/aws.md#scoring-failures
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: SubmissionsGivenUp
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # What would make a worker faster: the stage that is busy nearly all the time. Run it in CloudWatch's Logs Insights.
  Utilisation:
    Type: AWS::Logs::QueryDefinition
    Properties:
      Name: !Sub "sn17/${Stage}/utilisation of the workers"
      LogGroupNames: [!Ref Logs]
      QueryString: |
        filter message = "utilisation of the scoring process"
        | stats sum(jobs) as submissions, avg(unpack_percent), avg(render_percent), avg(models_percent), avg(pictures_percent)
          by bin(5m)

  # ---- Instances with a GPU ------------------------------------------------------------------------------------------

  GpuCapacity:
    Type: AWS::ECS::CapacityProvider
    Condition: IsGpu
    DependsOn: InstanceProtection
    Properties:
      AutoScalingGroupProvider:
        AutoScalingGroupArn: !Ref GpuInstances
        ManagedScaling: { Status: ENABLED, TargetCapacity: 100, MinimumScalingStepSize: 1, MaximumScalingStepSize: 5 }
        # From zero, ECS starts two instances. Without this, the group could then terminate the one that runs the worker.
        ManagedTerminationProtection: ENABLED
        # Tasks leave an instance before it is taken away, for Spot, scaling and a new machine image alike.
        ManagedDraining: ENABLED

  GpuInstances:
    Type: AWS::AutoScaling::AutoScalingGroup
    Condition: IsGpu
    DependsOn: DefaultRoute
    Properties:
      MinSize: "0"
      MaxSize: !Ref WorkerMax
      VPCZoneIdentifier: [!Ref SubnetA, !Ref SubnetB]
      CapacityRebalance: true
      NewInstancesProtectedFromScaleIn: true
      MixedInstancesPolicy:
        InstancesDistribution:
          OnDemandPercentageAboveBaseCapacity: !If [UsesSpot, !Ref OnDemandPercent, 100]
          SpotAllocationStrategy: price-capacity-optimized
        LaunchTemplate:
          LaunchTemplateSpecification:
            LaunchTemplateId: !Ref GpuInstance
            Version: !GetAtt GpuInstance.LatestVersionNumber
          Overrides:
            - InstanceType: !Select [0, !Split [",", !Ref WorkerInstanceTypes]]
            - !If
              - HasInstanceType2
              - InstanceType: !Select [1, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]]
              - !Ref AWS::NoValue
            - !If
              - HasInstanceType3
              - InstanceType: !Select [2, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]]
              - !Ref AWS::NoValue
            - !If
              - HasInstanceType4
              - InstanceType: !Select [3, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]]
              - !Ref AWS::NoValue
            - !If
              - HasInstanceType5
              - InstanceType: !Select [4, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]]
              - !Ref AWS::NoValue
            - !If
              - HasInstanceType6
              - InstanceType: !Select [5, !Split [",", !Sub "${WorkerInstanceTypes},,,,,"]]
              - !Ref AWS::NoValue
      Tags:
        - { Key: Name, Value: !Sub "sn17-${Stage}-worker", PropagateAtLaunch: true }
        # ECS looks for this tag before it manages a group.
        - { Key: AmazonECSManaged, Value: "", PropagateAtLaunch: true }

  # Instances stay protected when their capacity provider is deleted, and CloudFormation would wait for them until it times
  # out. This resource is deleted between the provider and the group, and removes the protection. When it is added to an
  # existing stack, it protects the running instances, as managed termination protection requires.
  InstanceProtection:
    Type: Custom::InstanceProtection
    Condition: IsGpu
    Properties:
      ServiceToken: !GetAtt InstanceProtectionFunction.Arn
      ServiceTimeout: 660
      Group: !Ref GpuInstances

  InstanceProtectionFunction:
    Type: AWS::Lambda::Function
    Condition: IsGpu
    Properties:
      Description: Protects the GPU instances from scale-in, and removes the protection before their group is deleted.
      Runtime: python3.13
      Handler: index.handler
      Role: !GetAtt InstanceProtectionRole.Arn
      Timeout: 600
      LoggingConfig: { LogGroup: !Ref Logs }
      Code:
        ZipFile: |
          import json
          import time
          import urllib.request
          from typing import Any

          import boto3
          from botocore.exceptions import ClientError

          INSTANCES_PER_CALL_MAX = 50
          POLL_SECS = 5
          POLLS_MAX = 100


          def set_protection(group: str, is_protected: bool) -> None:
              client = boto3.client("autoscaling")
              for _ in range(POLLS_MAX):
                  groups = client.describe_auto_scaling_groups(AutoScalingGroupNames=[group])["AutoScalingGroups"]
                  instances = [instance for found in groups for instance in found["Instances"]]
                  ids = [instance["InstanceId"] for instance in instances if instance["LifecycleState"] == "InService"]
                  # The protection of an instance cannot be changed while it starts.
                  is_done = not any(instance["LifecycleState"].startswith("Pending") for instance in instances)
                  try:
                      for first in range(0, len(ids), INSTANCES_PER_CALL_MAX):
                          batch = ids[first : first + INSTANCES_PER_CALL_MAX]
                          client.set_instance_protection(
                              AutoScalingGroupName=group, InstanceIds=batch, ProtectedFromScaleIn=is_protected
                          )
                  except ClientError as error:
                      # An instance may have begun to terminate since it was listed.
                      if error.response["Error"]["Code"] != "ValidationError":
                          raise
                      is_done = False
                  if is_done:
                      return
                  time.sleep(POLL_SECS)
              raise TimeoutError("an instance is still starting or stopping")


          def handler(event: dict[str, Any], _context: object) -> None:
              group = event["ResourceProperties"]["Group"]
              response = {name: event[name] for name in ("StackId", "RequestId", "LogicalResourceId")}
              response |= {"PhysicalResourceId": group, "Status": "SUCCESS"}
              try:
                  set_protection(group, event["RequestType"] != "Delete")
              except Exception as error:
                  response |= {"Status": "FAILED", "Reason": f"cannot change the scale-in protection in {group}: {error}"}
              # The URL is signed for an empty content type.
              request = urllib.request.Request(
                  event["ResponseURL"], json.dumps(response).encode(), {"Content-Type": ""}, method="PUT"
              )
              urllib.request.urlopen(request, timeout=30).close()

  InstanceProtectionRole:
    Type: AWS::IAM::Role
    Condition: IsGpu
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: instance-protection
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # AWS knows no resource for this action.
              - { Sid: Instances, Effect: Allow, Action: autoscaling:DescribeAutoScalingGroups, Resource: "*" }
              - Sid: Protection
                Effect: Allow
                Action: autoscaling:SetInstanceProtection
                # The star stands for the group's id. Its name is unique in the region.
                Resource: !Sub "arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/${GpuInstances}"
              - { Sid: Logs, Effect: Allow, Action: [logs:CreateLogStream, logs:PutLogEvents], Resource: !GetAtt Logs.Arn }

  GpuInstance:
    Type: AWS::EC2::LaunchTemplate
    Condition: IsGpu
    Properties:
      LaunchTemplateData:
        ImageId: !Ref GpuImage
        IamInstanceProfile: { Arn: !GetAtt InstanceProfile.Arn }
        MetadataOptions: { HttpTokens: required, HttpEndpoint: enabled, HttpPutResponseHopLimit: 1 }
        Monitoring: { Enabled: true }
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeType: gp3, VolumeSize: 60, Encrypted: true, DeleteOnTermination: true }
        NetworkInterfaces:
          - DeviceIndex: 0
            AssociatePublicIpAddress: true
            Groups: [!Ref WorkerSecurityGroup]
        # The last line lets the execution role write logs, as on Fargate, in place of the instance's role, which may not.
        UserData:
          Fn::Base64: !Sub |
            #!/bin/bash
            cat >> /etc/ecs/ecs.config <<END
            ECS_CLUSTER=${Cluster}
            ECS_ENABLE_GPU_SUPPORT=true
            ECS_ENABLE_SPOT_INSTANCE_DRAINING=true
            ECS_CONTAINER_STOP_TIMEOUT=120s
            ECS_AWSVPC_BLOCK_IMDS=true
            ECS_ENABLE_AWSLOGS_EXECUTIONROLE_OVERRIDE=true
            END

  InstanceProfile:
    Type: AWS::IAM::InstanceProfile
    Condition: IsGpu
    Properties: { Roles: [!Ref InstanceRole] }

  # In place of AWS's managed policy for container instances, which may act on every cluster of the account.
  InstanceRole:
    Type: AWS::IAM::Role
    Condition: IsGpu
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: ec2.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: container-instance
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # AWS knows no resource for this action.
              - { Sid: Endpoint, Effect: Allow, Action: ecs:DiscoverPollEndpoint, Resource: "*" }
              - Sid: Cluster
                Effect: Allow
                Action:
                  - ecs:DeregisterContainerInstance
                  - ecs:RegisterContainerInstance
                  - ecs:SubmitAttachmentStateChanges
                  - ecs:SubmitContainerStateChange
                  - ecs:SubmitTaskStateChange
                Resource: !GetAtt Cluster.Arn
              - Sid: Itself
                Effect: Allow
                Action: [ecs:Poll, ecs:StartTelemetrySession, ecs:TagResource, ecs:UpdateContainerInstancesState]
                # An instance's id is not known before it registers.
                Resource: !Sub "arn:${AWS::Partition}:ecs:${AWS::Region}:${AWS::AccountId}:container-instance/${Cluster}/*"

Outputs:
  Cluster:
    Description: The cluster that workers run in.
    Value: !Ref Cluster
  SubnetA:
    Description: A public subnet without any way in.
    Value: !Ref SubnetA
  SubnetB:
    Description: Another one, in another zone.
    Value: !Ref SubnetB
  SecurityGroup:
    Description: Lets HTTPS out and nobody in.
    Value: !Ref WorkerSecurityGroup
  Service:
    Description: The service that keeps them running.
    Value: !GetAtt Service.Name
  LogGroup:
    Description: Where workers log.
    Value: !Ref Logs
