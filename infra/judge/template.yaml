AWSTemplateFormatVersion: "2010-09-09"
Description: >-
  The duelists of sn17, which have a vision-language model compare results. Part of template.yaml, where JudgeUrl names
  a judge. They run on Fargate in the workers' cluster and network, and need no GPU: they send pictures.

# A stack of their own keeps their events, logs, permissions and alarms apart from those of the scorers. A second network
# would be more to maintain, for the same access to the internet.

Parameters:
  Stage: { Type: String, Description: "The stage, for the names people see." }
  JudgeUrl: { Type: String, Description: "Base URL of the OpenAI-compatible API that judges, up to /v1." }
  JudgeModel: { Type: String, Description: The model that judges there. }
  JudgeExtraBody: { Type: String, Default: "", Description: A JSON object with extra fields for every request. }
  JudgeKeySecretArn: { Type: String, Description: ARN of the secret whose text is the key of that API; none if empty. }
  JudgeImage:
    Type: String
    AllowedPattern: ^[0-9]{12}\.dkr\.ecr\.[a-z0-9-]+\.amazonaws\.com/[a-z0-9._/-]+[:@][A-Za-z0-9._:-]+$
    Description: The duelist's image in ECR (x86_64), with tag or digest.
  JudgeMax: { Type: Number, MinValue: 1, Description: Duelists at most. }
  JudgeCallsPerMinute: { Type: Number, Description: Calls of each duelist in a minute at most; 0 for no bound. }
  JudgeTokensPerDay: { Type: Number, Description: Tokens of all duelists in a day at most; 0 for no bound. }
  BacklogPerDuelist:
    Type: Number
    Default: 20
    MinValue: 1
    Description: >-
      Waiting pairs per duelist that scaling aims at. Four are in hand at a time, each asks up to four questions; at 5 s
      a question these are the work of some two minutes.
  LogRetentionDays: { Type: Number, Description: Days that logs are kept. }
  AlarmTopic: { Type: String, Description: ARN of the topic that alarms go to. }
  Cluster: { Type: String, Description: "The workers' cluster." }
  SubnetA: { Type: "AWS::EC2::Subnet::Id", Description: A public subnet of the workers. }
  SubnetB: { Type: "AWS::EC2::Subnet::Id", Description: The other one. }
  SecurityGroup: { Type: "AWS::EC2::SecurityGroup::Id", Description: Lets HTTPS out and nobody in. }
  Table: { Type: String, Description: Name of the table. }
  TableArn: { Type: String, Description: ARN of the table. }
  Bucket: { Type: String, Description: Name of the bucket of blobs. }
  JudgingQueueUrl: { Type: String, Description: URL of the queue of results to compare. }
  JudgingQueueArn: { Type: String, Description: Its ARN. }
  JudgingQueueName: { Type: String, Description: Its name. }
  Shards: { Type: Number, Description: Shards of the queues of open tasks and of the calendar of due items. }
  Policy: { Type: String, Description: The rules of the game as JSON text. }
  ValidatorHotkey: { Type: String, Description: "The validator's SS58 address." }

Conditions:
  HasKey: !Not [!Equals [!Ref JudgeKeySecretArn, ""]]
  HasCallLimit: !Not [!Equals [!Ref JudgeCallsPerMinute, "0"]]
  HasExtraBody: !Not [!Equals [!Ref JudgeExtraBody, ""]]
  HasTokenLimit: !Not [!Equals [!Ref JudgeTokensPerDay, "0"]]

Resources:
  Logs:
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  TaskDefinition:
    Type: AWS::ECS::TaskDefinition
    Properties:
      Family: !Sub "sn17-${Stage}-duelist"
      RequiresCompatibilities: [FARGATE]
      NetworkMode: awsvpc
      # It waits for answers. Four pairs in hand are 16 grids of some 3 MB at most and the requests that carry them.
      Cpu: "256"
      Memory: "512"
      RuntimePlatform: { CpuArchitecture: X86_64, OperatingSystemFamily: LINUX }
      TaskRoleArn: !GetAtt TaskRole.Arn
      ExecutionRoleArn: !GetAtt ExecutionRole.Arn
      ContainerDefinitions:
        - Name: duelist
          Image: !Ref JudgeImage
          # An image of another release exits, and ECS rolls the update back. An image would ignore a variable that it does not know.
          Command: [--stack-release, "0.10.0"]
          Essential: true
          # The longest that Fargate leaves a container between SIGTERM and SIGKILL.
          StopTimeout: 120
          HealthCheck:
            Command: [CMD, duelist, healthy, --heartbeat, /tmp/sn17-heartbeat]
            Interval: 30
            Timeout: 5
            Retries: 2
            StartPeriod: 60
          Environment:
            - { Name: SN17_TABLE, Value: !Ref Table }
            - { Name: SN17_BUCKET, Value: !Ref Bucket }
            - { Name: SN17_JUDGING_QUEUE_URL, Value: !Ref JudgingQueueUrl }
            - { Name: SN17_SHARDS, Value: !Ref Shards }
            - { Name: SN17_POLICY, Value: !Ref Policy }
            - { Name: SN17_VALIDATOR_HOTKEY, Value: !Ref ValidatorHotkey }
            - { Name: SN17_JUDGE_URL, Value: !Ref JudgeUrl }
            - { Name: SN17_JUDGE_MODEL, Value: !Ref JudgeModel }
            - !If [HasExtraBody, { Name: SN17_JUDGE_EXTRA_BODY, Value: !Ref JudgeExtraBody }, !Ref "AWS::NoValue"]
            - !If [HasCallLimit, { Name: SN17_JUDGE_CALLS_PER_MINUTE, Value: !Ref JudgeCallsPerMinute }, !Ref "AWS::NoValue"]
            - !If [HasTokenLimit, { Name: SN17_JUDGE_TOKENS_PER_DAY, Value: !Ref JudgeTokensPerDay }, !Ref "AWS::NoValue"]
            # What a pair in hand may still take after SIGTERM; giving it back takes up to 5 s more.
            - { Name: SN17_DRAIN_SECS, Value: "110" }
            # The file that the health check above looks at.
            - { Name: SN17_HEARTBEAT, Value: /tmp/sn17-heartbeat }
            - { Name: AWS_REGION, Value: !Ref "AWS::Region" }
            - { Name: RUST_LOG, Value: info }
          # Fetched by ECS when the task starts, so the key is in no template, parameter or definition.
          Secrets: !If
            - HasKey
            - [{ Name: SN17_JUDGE_API_KEY, ValueFrom: !Ref JudgeKeySecretArn }]
            - !Ref AWS::NoValue
          LogConfiguration:
            LogDriver: awslogs
            Options:
              awslogs-group: !Ref Logs
              awslogs-region: !Ref "AWS::Region"
              awslogs-stream-prefix: duelist

  Service:
    Type: AWS::ECS::Service
    DependsOn: TaskProtectionPolicy
    Properties:
      Cluster: !Ref Cluster
      TaskDefinition: !Ref TaskDefinition
      # No DesiredCount: a new service starts one duelist, and afterwards scaling alone decides. On demand, since one
      # costs less than what a Spot notice in the middle of paid answers wastes.
      LaunchType: FARGATE
      NetworkConfiguration:
        AwsvpcConfiguration:
          AssignPublicIp: ENABLED
          Subnets: [!Ref SubnetA, !Ref SubnetB]
          SecurityGroups: [!Ref SecurityGroup]
      DeploymentConfiguration:
        MinimumHealthyPercent: 100
        MaximumPercent: 200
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
        - PolicyName: duelist
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Pairs
                Effect: Allow
                Action:
                  - sqs:ChangeMessageVisibility
                  - sqs:DeleteMessage
                  - sqs:GetQueueAttributes
                  - sqs:ReceiveMessage
                  # A pair that the judge has no time for is sent again, to come later.
                  - sqs:SendMessage
                Resource: [!Ref JudgingQueueArn, !Sub "${JudgingQueueArn}-clients"]
              - Sid: Items
                Effect: Allow
                # A verdict changes the duel, both records and both histories: a transaction of puts. A query lists the present
                # miners.
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem, dynamodb:PutItem, dynamodb:Query]
                Resource: !Ref TableArn
              - Sid: Pictures
                Effect: Allow
                Action: s3:GetObject
                Resource:
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/previews/*"
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/prompts/*"
                  - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/library/*"
              # Without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !Sub "arn:${AWS::Partition}:s3:::${Bucket}" }
              # With the pictures that were judged, of which a large one goes in parts.
              - Sid: Records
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
                  - Account: !Select [0, !Split [".", !Ref JudgeImage]]
                    Region: !Select [3, !Split [".", !Ref JudgeImage]]
                    Repository: !Select
                      - 0
                      - !Split
                        - "@"
                        - !Select [0, !Split [":", !Select [1, !Split [".amazonaws.com/", !Ref JudgeImage]]]]
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt Logs.Arn
        - !If
          - HasKey
          - PolicyName: judge-key
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Key, Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref JudgeKeySecretArn }
          - !Ref AWS::NoValue

  # ---- Scaling -------------------------------------------------------------------------------------------------------

  Scaling:
    Type: AWS::ApplicationAutoScaling::ScalableTarget
    Properties:
      ServiceNamespace: ecs
      ScalableDimension: ecs:service:DesiredCount
      ResourceId: !Sub "service/${Cluster}/${Service.Name}"
      # One stays, so that nothing is ever divided by none: clients' results wait for a verdict within minutes.
      MinCapacity: 1
      MaxCapacity: !Ref JudgeMax

  BacklogScaling:
    Type: AWS::ApplicationAutoScaling::ScalingPolicy
    Properties:
      PolicyName: backlog-per-duelist
      PolicyType: TargetTrackingScaling
      ScalingTargetId: !Ref Scaling
      TargetTrackingScalingPolicyConfiguration:
        TargetValue: !Ref BacklogPerDuelist
        ScaleOutCooldown: 60
        ScaleInCooldown: 300
        CustomizedMetricSpecification:
          Metrics:
            - Id: waiting
              ReturnData: false
              MetricStat:
                Stat: Average
                Metric:
                  Namespace: AWS/SQS
                  MetricName: ApproximateNumberOfMessagesVisible
                  Dimensions: [{ Name: QueueName, Value: !Ref JudgingQueueName }]
            - Id: clients_waiting
              ReturnData: false
              MetricStat:
                Stat: Average
                Metric:
                  Namespace: AWS/SQS
                  MetricName: ApproximateNumberOfMessagesVisible
                  Dimensions: [{ Name: QueueName, Value: !Sub "${JudgingQueueName}-clients" }]
            - Id: running
              ReturnData: false
              MetricStat:
                Stat: Average
                Metric:
                  Namespace: ECS/ContainerInsights
                  MetricName: RunningTaskCount
                  Dimensions:
                    - { Name: ClusterName, Value: !Ref Cluster }
                    - { Name: ServiceName, Value: !GetAtt Service.Name }
            - Id: backlog
              Label: Waiting pairs per duelist
              Expression: (waiting + clients_waiting) / running
              ReturnData: true

  # ---- Alarms; those of the queue itself are in infra/observability --------------------------------------------------

  # A client waits minutes for its result, so half an hour until duels are resent is too late for it.
  JudgingLate:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Results wait too long for the judge. docs/runbooks/aws.md#judge-late
      Namespace: AWS/SQS
      MetricName: ApproximateAgeOfOldestMessage
      Dimensions: [{ Name: QueueName, Value: !Ref JudgingQueueName }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 3
      # The deadline of a task is 600 s.
      Threshold: 300
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  ClientsJudgingLate:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Clients' results wait too long for the judge. docs/runbooks/aws.md#judge-late
      Namespace: AWS/SQS
      MetricName: ApproximateAgeOfOldestMessage
      Dimensions: [{ Name: QueueName, Value: !Sub "${JudgingQueueName}-clients" }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 3
      # The deadline of a task is 600 s.
      Threshold: 300
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # A judge that fails leaves no dead letter while there are tries left, so its lines in the log are counted. Being told
  # to come later is none: that is how limits are kept.
  Failed:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref Logs
      FilterPattern: '{ $.message = "two results could not be compared*" && $.error != "the judge is rate-limited*" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: JudgeFailures, MetricValue: "1", Unit: Count }

  JudgeFails:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The judge fails again and again. docs/runbooks/aws.md#judge-fails
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: JudgeFailures
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 2
      Threshold: 5
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # Each duelist writes a line every minute with what its judge did.
  Canaries:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref Logs
      FilterPattern: '{ $.message = "a minute of the judge" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: JudgeCanaryAccuracy, MetricValue: $.canary_accuracy }

  Tokens:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref Logs
      FilterPattern: '{ $.message = "a minute of the judge" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: JudgeTokens, MetricValue: $.tokens, Unit: Count }

  JudgeNotBelieved:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The judge fails canaries, whose outcome is known. docs/runbooks/judge.md#fails-what-is-known
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: JudgeCanaryAccuracy
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      # The policy's judge.canary_accuracy_min.
      Threshold: 0.6
      ComparisonOperator: LessThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  UsedUp:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref Logs
      FilterPattern: '{ $.error = "*the tokens of the day are used up" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: JudgeTokensUsedUp, MetricValue: "1", Unit: Count }

  JudgeOverBudget:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The judge's tokens of the day are used up. docs/runbooks/judge.md#over-budget
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: JudgeTokensUsedUp
      Statistic: Sum
      # Who finds none left comes again every 900 s.
      Period: 900
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

Outputs:
  Service:
    Description: The service that keeps duelists running.
    Value: !GetAtt Service.Name
  LogGroup:
    Description: Where duelists log.
    Value: !Ref Logs
