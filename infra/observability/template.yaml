AWSTemplateFormatVersion: "2010-09-09"
Description: >-
  Alarms, the dashboard and the query for a task of sn17. Part of template.yaml. What each alarm means and what to do is in
  docs/runbooks/aws.md.

Parameters:
  Stage: { Type: String, Description: The dimension `stage` of the functions' own metrics. }
  DashboardName: { Type: String, Description: What the dashboard is called. }
  AlarmTopic: { Type: String, Description: ARN of the topic that alarms go to. }
  Table: { Type: String, Description: Name of the table. }
  ScoringQueue: { Type: String, Description: Name of the scoring queue. }
  ScoringDeadLetters: { Type: String, Description: Name of its dead letters. }
  TimersQueue: { Type: String, Description: Name of the queue of timers. }
  TimersDeadLetters: { Type: String, Description: Name of its dead letters. }
  JudgingQueue: { Type: String, Description: Name of the queue of results to compare. }
  JudgingDeadLetters: { Type: String, Description: Name of its dead letters. }
  DispatchFailures: { Type: String, Description: Name of the queue of stream records that were given up. }
  Gateway: { Type: String, Description: Name of the function gateway. }
  Miner: { Type: String, Description: Name of the function miner. }
  Dispatch: { Type: String, Description: Name of the function dispatch. }
  Sweeper: { Type: String, Description: Name of the function sweeper. }
  Chain: { Type: String, Description: Name of the function chain; none if empty. }
  Scorer: { Type: String, Default: "", Description: Name of the function scorer; none if empty. }
  LogGroups:
    Type: String
    Default: ""
    Description: Names of the log groups of all functions and containers, separated by commas; no query is saved if empty.

Conditions:
  HasLogs: !Not [!Equals [!Ref LogGroups, ""]]
  HasChain: !Not [!Equals [!Ref Chain, ""]]
  HasScorer: !Not [!Equals [!Ref Scorer, ""]]

Resources:
  # ---- Queues ------------------------------------------------------------------------------------------------------

  ScoringAge:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A submission has waited for a worker too long. docs/runbooks/aws.md#queue-age
      Namespace: AWS/SQS
      MetricName: ApproximateAgeOfOldestMessage
      Dimensions: [{ Name: QueueName, Value: !Ref ScoringQueue }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 3
      # The deadline of a task is 600 s.
      Threshold: 300
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  TimersAge:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Timers are not being taken. docs/runbooks/aws.md#queue-age
      Namespace: AWS/SQS
      MetricName: ApproximateAgeOfOldestMessage
      Dimensions: [{ Name: QueueName, Value: !Ref TimersQueue }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 5
      # A delayed message counts from when it was sent, and the longest delay is 900 s.
      Threshold: 1200
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  JudgingAge:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Results are not being compared. docs/runbooks/aws.md#queue-age
      Namespace: AWS/SQS
      MetricName: ApproximateAgeOfOldestMessage
      Dimensions: [{ Name: QueueName, Value: !Ref JudgingQueue }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 5
      # The policy's judge.resend_secs: then duels are sent to the judge again.
      Threshold: 1800
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  ScoringDeadLettersNotEmpty:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Submissions were delivered three times without being processed. docs/runbooks/aws.md#dead-letters
      Namespace: AWS/SQS
      MetricName: ApproximateNumberOfMessagesVisible
      Dimensions: [{ Name: QueueName, Value: !Ref ScoringDeadLetters }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      Threshold: 0
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  TimersDeadLettersNotEmpty:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Timers could not be handled. docs/runbooks/aws.md#dead-letters
      Namespace: AWS/SQS
      MetricName: ApproximateNumberOfMessagesVisible
      Dimensions: [{ Name: QueueName, Value: !Ref TimersDeadLetters }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      Threshold: 0
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  JudgingDeadLettersNotEmpty:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Results were delivered five times without being processed. docs/runbooks/aws.md#dead-letters
      Namespace: AWS/SQS
      MetricName: ApproximateNumberOfMessagesVisible
      Dimensions: [{ Name: QueueName, Value: !Ref JudgingDeadLetters }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      Threshold: 0
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  DispatchFailuresNotEmpty:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Effects could not be sent from the stream. docs/runbooks/aws.md#dead-letters
      Namespace: AWS/SQS
      MetricName: ApproximateNumberOfMessagesVisible
      Dimensions: [{ Name: QueueName, Value: !Ref DispatchFailures }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      Threshold: 0
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # ---- Functions ---------------------------------------------------------------------------------------------------

  GatewayThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: gateway is throttled. docs/runbooks/aws.md#throttles
      Namespace: AWS/Lambda
      MetricName: Throttles
      Dimensions: [{ Name: FunctionName, Value: !Ref Gateway }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  MinerThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: miner is throttled. docs/runbooks/aws.md#throttles
      Namespace: AWS/Lambda
      MetricName: Throttles
      Dimensions: [{ Name: FunctionName, Value: !Ref Miner }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  DispatchThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: dispatch is throttled. docs/runbooks/aws.md#throttles
      Namespace: AWS/Lambda
      MetricName: Throttles
      Dimensions: [{ Name: FunctionName, Value: !Ref Dispatch }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  SweeperThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: sweeper is throttled. docs/runbooks/aws.md#throttles
      Namespace: AWS/Lambda
      MetricName: Throttles
      Dimensions: [{ Name: FunctionName, Value: !Ref Sweeper }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  ScorerThrottles:
    Type: AWS::CloudWatch::Alarm
    Condition: HasScorer
    Properties:
      AlarmDescription: scorer is throttled. docs/runbooks/aws.md#throttles
      Namespace: AWS/Lambda
      MetricName: Throttles
      Dimensions: [{ Name: FunctionName, Value: !Ref Scorer }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  DispatchIteratorAge:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Effects wait in the stream. docs/runbooks/aws.md#iterator-age
      Namespace: AWS/Lambda
      MetricName: IteratorAge
      Dimensions: [{ Name: FunctionName, Value: !Ref Dispatch }]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 3
      # Milliseconds.
      Threshold: 30000
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  SweeperSilent:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The sweeper has not run for five minutes. docs/runbooks/aws.md#sweeper-silent
      Namespace: AWS/Lambda
      MetricName: Invocations
      Dimensions: [{ Name: FunctionName, Value: !Ref Sweeper }]
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # Whatever keeps the roster from being renewed: errors, throttles, a schedule that is switched off. Three turns and
  # their retries.
  MetagraphStale:
    Type: AWS::CloudWatch::Alarm
    Condition: HasChain
    Properties:
      AlarmDescription: The metagraph was not refreshed for half an hour. docs/runbooks/aws.md#metagraph-stale
      # Written for each roster that has been applied, and for nothing else.
      Namespace: sn17
      MetricName: RosterMiners
      Dimensions: [{ Name: stage, Value: !Ref Stage }]
      Statistic: SampleCount
      Period: 1800
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # ---- Requests, in milliseconds, from the functions' own metric --------------------------------------------------

  AddTaskP95:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: add_task is slow. docs/runbooks/aws.md#slow-routes
      Namespace: sn17
      MetricName: RequestMs
      Dimensions: [{ Name: stage, Value: !Ref Stage }, { Name: route, Value: /add_task }]
      ExtendedStatistic: p95
      EvaluateLowSampleCountPercentile: ignore
      Period: 60
      EvaluationPeriods: 5
      Threshold: 1000
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  GetStatusP95:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: get_status is slow. docs/runbooks/aws.md#slow-routes
      Namespace: sn17
      MetricName: RequestMs
      Dimensions: [{ Name: stage, Value: !Ref Stage }, { Name: route, Value: /get_status }]
      ExtendedStatistic: p95
      EvaluateLowSampleCountPercentile: ignore
      Period: 60
      EvaluationPeriods: 5
      Threshold: 500
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  PullTaskP95:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: PullTask is slow. docs/runbooks/aws.md#slow-routes
      Namespace: sn17
      MetricName: RequestMs
      Dimensions: [{ Name: stage, Value: !Ref Stage }, { Name: route, Value: /PullTask }]
      ExtendedStatistic: p95
      EvaluateLowSampleCountPercentile: ignore
      Period: 60
      EvaluationPeriods: 5
      Threshold: 1000
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  SubmitResultsP95:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: SubmitResults is slow. docs/runbooks/aws.md#slow-routes
      Namespace: sn17
      MetricName: RequestMs
      Dimensions: [{ Name: stage, Value: !Ref Stage }, { Name: route, Value: /SubmitResults }]
      ExtendedStatistic: p95
      EvaluateLowSampleCountPercentile: ignore
      Period: 60
      EvaluationPeriods: 5
      # It waits for its verdict up to 25 s.
      Threshold: 28000
      ComparisonOperator: GreaterThanThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # ---- The table ---------------------------------------------------------------------------------------------------

  TableReadThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The table throttles reads. docs/runbooks/aws.md#table-throttles
      Namespace: AWS/DynamoDB
      MetricName: ReadThrottleEvents
      Dimensions: [{ Name: TableName, Value: !Ref Table }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  TableWriteThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The table throttles writes. docs/runbooks/aws.md#table-throttles
      Namespace: AWS/DynamoDB
      MetricName: WriteThrottleEvents
      Dimensions: [{ Name: TableName, Value: !Ref Table }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  OpenReadThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The index open throttles reads. docs/runbooks/aws.md#table-throttles
      Namespace: AWS/DynamoDB
      MetricName: ReadThrottleEvents
      Dimensions: [{ Name: TableName, Value: !Ref Table }, { Name: GlobalSecondaryIndexName, Value: open }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  OpenWriteThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The index open throttles writes. docs/runbooks/aws.md#table-throttles
      Namespace: AWS/DynamoDB
      MetricName: WriteThrottleEvents
      Dimensions: [{ Name: TableName, Value: !Ref Table }, { Name: GlobalSecondaryIndexName, Value: open }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # Reads of this index need no alarm: only the sweeper depends on them, and SweeperErrors reports its failures.
  DueWriteThrottles:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The index due throttles writes. docs/runbooks/aws.md#table-throttles
      Namespace: AWS/DynamoDB
      MetricName: WriteThrottleEvents
      Dimensions: [{ Name: TableName, Value: !Ref Table }, { Name: GlobalSecondaryIndexName, Value: due }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref AlarmTopic]
      OKActions: [!Ref AlarmTopic]

  # ---- A task's way (docs/operators/monitoring.md) --------------------------------------------------------------------------

  TaskQuery:
    Type: AWS::Logs::QueryDefinition
    Condition: HasLogs
    Properties:
      Name: !Sub "sn17/${DashboardName}/a task"
      LogGroupNames: !Split [",", !Ref LogGroups]
      # By text, so that it finds stages, requests and warnings alike. A request's `stage` is that of the deployment.
      QueryString: |
        filter @message like "TASK_ID"
        | fields @timestamp, coalesce(route, stage, level) as what, coalesce(duration_ms, RequestMs) as ms, queue_ms, status,
          message, miner.hotkey, request.id, @log
        | sort @timestamp asc
        | limit 1000

  # ---- Dashboard ---------------------------------------------------------------------------------------------------

  Dashboard:
    Type: AWS::CloudWatch::Dashboard
    Properties:
      DashboardName: !Ref DashboardName
      # The times of stages come from the logs: as metrics, each would cost as much as three alarms.
      DashboardBody: !Sub
        - |
          {
            "widgets": [
              {
                "type": "metric", "x": 0, "y": 0, "width": 12, "height": 6,
                "properties": {
                  "title": "Requests, p95 (ms)", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Sum",
                  "metrics": [
                  [{ "expression": "SEARCH('{sn17,route,stage} MetricName=\"RequestMs\" stage=\"${Stage}\"', 'p95', 60)", "id": "p95" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 12, "y": 0, "width": 12, "height": 6,
                "properties": {
                  "title": "Requests", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Sum",
                  "metrics": [
                  [{ "expression": "SEARCH('{sn17,route,stage} MetricName=\"RequestMs\" stage=\"${Stage}\"', 'SampleCount', 60)", "id": "requests" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 0, "y": 6, "width": 12, "height": 6,
                "properties": {
                  "title": "Oldest message (s)", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Maximum",
                  "metrics": [
                  ["AWS/SQS", "ApproximateAgeOfOldestMessage", "QueueName", "${ScoringQueue}", { "label": "scoring" }],
                  ["AWS/SQS", "ApproximateAgeOfOldestMessage", "QueueName", "${ScoringQueue}-clients", { "label": "scoring, clients" }],
                  ["AWS/SQS", "ApproximateAgeOfOldestMessage", "QueueName", "${JudgingQueue}-clients", { "label": "judging, clients" }],
                  ["AWS/SQS", "ApproximateAgeOfOldestMessage", "QueueName", "${TimersQueue}", { "label": "timers" }],
                  ["AWS/SQS", "ApproximateAgeOfOldestMessage", "QueueName", "${JudgingQueue}", { "label": "judging" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 12, "y": 6, "width": 12, "height": 6,
                "properties": {
                  "title": "Messages", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Maximum",
                  "metrics": [
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${ScoringQueue}", { "label": "scoring" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${ScoringQueue}-clients", { "label": "scoring, clients" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${JudgingQueue}-clients", { "label": "judging, clients" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${TimersQueue}", { "label": "timers" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${JudgingQueue}", { "label": "judging" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${ScoringDeadLetters}", { "label": "scoring dead letters" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${TimersDeadLetters}", { "label": "timers dead letters" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${JudgingDeadLetters}", { "label": "judging dead letters" }],
                  ["AWS/SQS", "ApproximateNumberOfMessagesVisible", "QueueName", "${DispatchFailures}", { "label": "dispatch failures" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 0, "y": 12, "width": 12, "height": 6,
                "properties": {
                  "title": "5xx and errors", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Sum",
                  "metrics": [
                  ["AWS/Lambda", "Url5xxCount", "FunctionName", "${Gateway}", { "label": "gateway 5xx" }],
                  ["AWS/Lambda", "Url5xxCount", "FunctionName", "${Miner}", { "label": "miner 5xx" }],
                  ["AWS/Lambda", "Errors", "FunctionName", "${Gateway}", { "label": "gateway errors" }],
                  ["AWS/Lambda", "Errors", "FunctionName", "${Miner}", { "label": "miner errors" }],
                  ["AWS/Lambda", "Errors", "FunctionName", "${Dispatch}", { "label": "dispatch errors" }],
                  ["AWS/Lambda", "Errors", "FunctionName", "${Sweeper}", { "label": "sweeper errors" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 12, "y": 12, "width": 12, "height": 6,
                "properties": {
                  "title": "Throttles", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Sum",
                  "metrics": [
                  ["AWS/Lambda", "Throttles", "FunctionName", "${Gateway}", { "label": "gateway" }],
                  ["AWS/Lambda", "Throttles", "FunctionName", "${Miner}", { "label": "miner" }],
                  ["AWS/Lambda", "Throttles", "FunctionName", "${Dispatch}", { "label": "dispatch" }],
                  ["AWS/Lambda", "Throttles", "FunctionName", "${Sweeper}", { "label": "sweeper" }],
                  ["AWS/DynamoDB", "ReadThrottleEvents", "TableName", "${Table}", { "label": "table reads" }],
                  ["AWS/DynamoDB", "WriteThrottleEvents", "TableName", "${Table}", { "label": "table writes" }],
                  ["AWS/DynamoDB", "WriteThrottleEvents", "TableName", "${Table}", "GlobalSecondaryIndexName", "open", { "label": "index open writes" }],
                  ["AWS/DynamoDB", "WriteThrottleEvents", "TableName", "${Table}", "GlobalSecondaryIndexName", "due", { "label": "index due writes" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 0, "y": 18, "width": 12, "height": 6,
                "properties": {
                  "title": "Table: units consumed", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Sum",
                  "metrics": [
                  ["AWS/DynamoDB", "ConsumedReadCapacityUnits", "TableName", "${Table}", { "label": "read" }],
                  ["AWS/DynamoDB", "ConsumedWriteCapacityUnits", "TableName", "${Table}", { "label": "write" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 12, "y": 18, "width": 12, "height": 6,
                "properties": {
                  "title": "Invocations and the stream", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Sum",
                  "metrics": [
                  ["AWS/Lambda", "Invocations", "FunctionName", "${Gateway}", { "label": "gateway" }],
                  ["AWS/Lambda", "Invocations", "FunctionName", "${Miner}", { "label": "miner" }],
                  ["AWS/Lambda", "Invocations", "FunctionName", "${Dispatch}", { "label": "dispatch" }],
                  ["AWS/Lambda", "Invocations", "FunctionName", "${Sweeper}", { "label": "sweeper" }],
                  ["AWS/Lambda", "IteratorAge", "FunctionName", "${Dispatch}", { "label": "iterator age (ms)", "stat": "Maximum", "yAxis": "right" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 0, "y": 24, "width": 12, "height": 6,
                "properties": {
                  "title": "Metagraph, where the chain is asked", "region": "${AWS::Region}", "view": "timeSeries", "period": 600, "stat": "Maximum",
                  "metrics": [
                  ["sn17", "RosterMiners", "stage", "${Stage}", { "label": "registered" }]
                  ]
                }
              },
              {
                "type": "metric", "x": 12, "y": 24, "width": 12, "height": 6,
                "properties": {
                  "title": "The scoring function, where it scores", "region": "${AWS::Region}", "view": "timeSeries", "period": 60, "stat": "Sum",
                  "metrics": [
                  ["AWS/Lambda", "Invocations", "FunctionName", "${ScorerOrNone}", { "label": "jobs" }],
                  ["AWS/Lambda", "Errors", "FunctionName", "${ScorerOrNone}", { "label": "errors" }],
                  ["AWS/Lambda", "Throttles", "FunctionName", "${ScorerOrNone}", { "label": "throttles" }],
                  ["AWS/Lambda", "ConcurrentExecutions", "FunctionName", "${ScorerOrNone}", { "label": "at once", "stat": "Maximum" }],
                  ["AWS/Lambda", "Duration", "FunctionName", "${ScorerOrNone}", { "label": "p95 (ms)", "stat": "p95", "yAxis": "right" }]
                  ]
                }
              },
              {
                "type": "log", "x": 0, "y": 30, "width": 12, "height": 9,
                "properties": {
                  "title": "The time of each stage (ms)", "region": "${AWS::Region}", "view": "table",
                  "query": "SOURCE '${Sources}' | filter ispresent(trace_id) | stats count(*) as times, pct(duration_ms, 50) as p50, pct(duration_ms, 95) as p95, max(duration_ms) as longest by kind, stage | sort kind, stage"
                }
              },
              {
                "type": "log", "x": 12, "y": 30, "width": 12, "height": 9,
                "properties": {
                  "title": "Waiting in the queue, and scoring (ms)", "region": "${AWS::Region}", "view": "timeSeries",
                  "query": "SOURCE '${Sources}' | filter stage = 'scored' and ispresent(score) | stats pct(queue_ms, 50) as queue_p50, pct(queue_ms, 95) as queue_p95, pct(duration_ms, 50) as scoring_p50, pct(duration_ms, 95) as scoring_p95 by bin(5m)"
                }
              }
            ]
          }
        - Sources: !Join ["' | SOURCE '", !Split [",", !Ref LogGroups]]
          # A dimension cannot be empty.
          ScorerOrNone: !If [HasScorer, !Ref Scorer, none]
