AWSTemplateFormatVersion: "2010-09-09"
Transform: AWS::Serverless-2016-10-31
Description: >-
  sn17: the 404-GEN network (Bittensor subnet 17) on Lambda, DynamoDB, S3 and SQS.

# `sn17-aws deploy` deploys this, and uploads the models. docs/operators/aws.md also describes a manual deployment.
#
# Nothing here is named in the source: functions learn every name from their environment. tests/it/template.rs holds
# this file against the constants of sn17-aws and against the rule that no permission has a wildcard.
#
# Permissions are written out, because SAM's policy templates and AWS's managed policies have wildcards. The exceptions are
# prefixes of keys and the few that a comment explains where they stand. X-Ray is not used, since it would need another one.
#
# CloudFormation names most resources, so that several stacks fit into one account. The others are named after the stack.

Parameters:
  Stage:
    Type: String
    Default: dev
    AllowedValues: [dev, prod]
    Description: >-
      prod protects the table from deletion and shifts traffic to a new version by a canary with roll-back; dev
      replaces versions at once, because a canary proves nothing where nobody calls.
  TableProtection:
    Type: String
    Default: "true"
    AllowedValues: ["true", "false"]
    Description: >-
      false leaves the table of prod unprotected, so that a first deployment that fails can be rolled back.
      `sn17-aws deploy` creates a stack with false, and then sets true.
  ValidatorHotkey:
    Type: String
    AllowedPattern: ^5[1-9A-HJ-NP-Za-km-z]{47}$
    Description: The validator's SS58 address, which miners address their requests to.
  Policy:
    Type: String
    Default: "{}"
    MaxLength: 2048
    Description: The rules of the game as JSON text; what it leaves out keeps its default. Lambda allows 4 KiB for all variables.
  Generators:
    Type: String
    Default: ""
    MaxLength: 1500
    Description: >-
      Hosted generators that run in this stack, separated by commas (meshy,fal:MODEL), or as a JSON list with options. They need
      an on-demand Policy, and share Lambda's 4 KiB for all variables with it. `sn17-aws deploy --generator` sets this.
  GeneratorKeysSecretArn:
    Type: String
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[A-Za-z0-9/_+=.@-]+)?$
    Description: >-
      The secret of Secrets Manager whose text is a JSON object from key variables, such as MESHY_API_KEY, to the generators' API
      keys. Keep it after removing the last generator, until that generator's paid jobs have finished.
  RefusedWords:
    Type: String
    Default: ""
    MaxLength: 1024
    Description: >-
      Words and phrases that no prompt may have, separated by commas. They share Lambda's 4 KiB for all variables with the
      policy.
  ModerationUrl:
    Type: String
    Default: ""
    AllowedPattern: ^(https://[A-Za-z0-9.-]+(:[0-9]+)?(/[A-Za-z0-9./_-]*)?)?$
    Description: >-
      Base URL, up to /v1, of an OpenAI-compatible moderation API that gateway asks about every prompt of a client; none if
      empty.
  ModerationKeySecretArn:
    Type: String
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[A-Za-z0-9/_+=.@-]+)?$
    Description: >-
      The secret of Secrets Manager, made by hand under the account's own key, whose text is that API's key; none if empty.
  ModerationModel:
    Type: String
    Default: ""
    AllowedPattern: ^[A-Za-z0-9./:_-]{0,128}$
    Description: The model that moderates; if empty, the API chooses one.
  ModerationExtraBody:
    Type: String
    Default: ""
    MaxLength: 512
    AllowedPattern: ^([{].*[}])?$
    Description: A JSON object, on one line, with extra fields for every request to that API. It must not contain secrets.
  ModerationTimeoutSecs:
    Type: Number
    Default: 5
    MinValue: 1
    # The distribution waits 30 s for an answer, of which a picture by URL may take 15.
    MaxValue: 12
    Description: Seconds that a client waits for the moderation API at most.
  ModerationTextOnly:
    Type: String
    Default: "false"
    AllowedValues: ["false", "true"]
    Description: Whether images are accepted unchecked, for a moderation API that reads only text.
  ModerationOptional:
    Type: String
    Default: "false"
    AllowedValues: ["false", "true"]
    Description: Whether prompts are accepted unchecked while the moderation API fails, instead of being rejected.
  EdgeUrl:
    Type: String
    Default: ""
    AllowedPattern: ^(https?://[A-Za-z0-9.:/_-]+)?$
    Description: The host that accepts bodies above Lambda's 6 MiB, named in the error for such a body; empty for none.
  Domains:
    Type: String
    Default: ""
    AllowedPattern: ^([a-z0-9.-]+(,[a-z0-9.-]+)*)?$
    ConstraintDescription: must be host names in lower case, separated by commas, without spaces or a scheme
    Description: Your own names for the network, separated by commas. They need CertificateArn.
  CertificateArn:
    Type: String
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:acm:us-east-1:[0-9]{12}:certificate/[a-f0-9-]+)?$
    ConstraintDescription: must be the ARN of a certificate of ACM in us-east-1
    Description: A certificate of ACM for all Domains. CloudFront takes only those of us-east-1, whatever the stack's region.
  PublicUrl:
    Type: String
    Default: ""
    AllowedPattern: ^(https?://[A-Za-z0-9.-]{1,253}(:([1-5]?[0-9]{1,4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}))?/?)?$
    Description: >-
      What links to the network begin with, such as that of a proxy before the distribution; if empty, the address that each
      client has used.
  NetworkName:
    Type: String
    Default: ""
    MaxLength: 60
    Description: The name that the web page and shared pages show; sn17 if empty.
  Contact:
    Type: String
    Default: ""
    MaxLength: 200
    Description: Whom visitors of the web page ask for an API key. Email and https addresses in it become links.
  Shards:
    Type: Number
    Default: 4
    MinValue: 1
    MaxValue: 1024
    Description: Shards of the queues of open tasks and of the calendar of due items.
  Worker:
    Type: String
    Default: auto
    AllowedValues: [auto, Lambda, GPU, GPU-only, CPU, none]
    Description: >-
      What scores submissions. Lambda is a function. GPU adds containers on EC2 with a GPU to that function. GPU-only and CPU
      (on Fargate) are containers without the function. auto is CPU if WorkerImage is set, else Lambda.
  ScorerConcurrency:
    Type: Number
    Default: 2
    MinValue: 2
    MaxValue: 1000
    Description: Maximum concurrent jobs of the scoring function for each of its queues - submissions, pairs and clients' work.
  TimerConcurrency:
    Type: Number
    Default: 20
    MinValue: 2
    MaxValue: 1000
    Description: Maximum concurrent executions of sweeper for timers. ReservedConcurrency replaces this unless it is 0.
  DispatchConcurrency:
    Type: Number
    Default: 10
    MinValue: 1
    MaxValue: 10
    Description: Maximum concurrent executions of dispatch for each shard of the table's stream.
  GeneratorConcurrency:
    Type: Number
    Default: 4
    MinValue: 2
    MaxValue: 1000
    Description: Maximum concurrent steps of all hosted generators together. It does not limit their open jobs.
  WorkerImage:
    Type: String
    Default: ""
    AllowedPattern: ^([0-9]{12}\.dkr\.ecr\.[a-z0-9-]+\.amazonaws\.com/[a-z0-9._/-]+[:@][A-Za-z0-9._:-]+)?$
    Description: The scorer's image in ECR, with tag or digest. Containers need an image, which `sn17-aws deploy` can build.
  WorkerMin:
    Type: Number
    Default: 1
    AllowedValues: [0, 1]
    Description: Containers that run while nothing waits. With 0 and no scoring function, the first submission waits for one.
  WorkerMax:
    Type: Number
    Default: 10
    MinValue: 1
    Description: The maximum number of scorer containers, and with Worker=GPU also of GPU instances.
  WorkerInstanceTypes:
    Type: String
    Default: g6.xlarge,g5.xlarge,g6.2xlarge,g5.2xlarge
    AllowedPattern: ^(g4dn|g5|g6|g6e)\.[0-9]*xlarge(,(g4dn|g5|g6|g6e)\.[0-9]*xlarge){0,5}$
    ConstraintDescription: must be one to six g4dn, g5, g6 or g6e instance types, separated by commas
    Description: >-
      The EC2 instance types for Worker=GPU, separated by commas, the preferred type first. The region must offer all of
      them. `sn17-aws deploy` fits the default to the region.
  Spot:
    Type: String
    Default: "true"
    AllowedValues: ["true", "false"]
    Description: Whether most further containers run on Spot capacity, which is cheaper. An AWS project forbids Spot instances.
  Judge:
    Type: String
    Default: auto
    AllowedValues: [auto, built-in, none]
    Description: >-
      Who judges duels. built-in are the networks that score; none means no duels. auto is the model at JudgeUrl if that is
      set, else a model on Bedrock if that is on, else built-in. With Worker=none, auto means none.
  JudgeUrl:
    Type: String
    Default: ""
    # Plain HTTP would show the key to everybody on the way, and the workers' network lets out nothing but port 443.
    AllowedPattern: ^(https://[A-Za-z0-9.-]+(/[A-Za-z0-9./_-]*)?)?$
    Description: >-
      Base URL, up to /v1, of the OpenAI-compatible API whose vision model compares results, at port 443; none if empty.
  JudgeModel:
    Type: String
    Default: zai-org/GLM-4.1V-9B-Thinking
    AllowedPattern: ^[A-Za-z0-9./:_-]{1,128}$
    Description: >-
      The vision-language model that judges, as the API calls it. The default is upstream's. On Bedrock, the default stands for
      Mistral Large 3.
  JudgeExtraBody:
    Type: String
    Default: ""
    MaxLength: 512
    AllowedPattern: ^([{].*[}])?$
    Description: A JSON object, on one line, with extra fields for every request to that model. It must not contain secrets.
  JudgeKeySecretArn:
    Type: String
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[A-Za-z0-9/_+=.@-]+)?$
    Description: >-
      The secret of Secrets Manager, made by hand under the account's own key, whose text is the API's key; none if
      empty. The key itself is no parameter, since parameters can be read.
  JudgeImage:
    Type: String
    Default: ""
    AllowedPattern: ^([0-9]{12}\.dkr\.ecr\.[a-z0-9-]+\.amazonaws\.com/[a-z0-9._/-]+[:@][A-Za-z0-9._:-]+)?$
    Description: The duelist's image in ECR, with tag or digest. Needed with JudgeUrl where only containers score.
  JudgeMax:
    Type: Number
    Default: 2
    MinValue: 1
    MaxValue: 20
    Description: Duelists at most.
  JudgeCallsPerMinute:
    Type: Number
    Default: 0
    MinValue: 0
    Description: Calls that each duelist, or each execution of the function, makes to the judge in a minute at most; 0 for no bound.
  JudgeTokensPerDay:
    Type: Number
    Default: 0
    MinValue: 0
    Description: >-
      Tokens that the vision model may use up in a day (UTC), 10,000 at least. 0 means no bound, and on Bedrock 200 million.
  Bedrock:
    Type: String
    Default: "false"
    AllowedValues: ["false", "true"]
    Description: >-
      Whether models on Amazon Bedrock judge, write the text prompts and generate the image prompts, by IAM role. Bedrock charges
      for each call. JudgeModel, PromptModels and PromptImageModel replace the default models.
  PromptModels:
    Type: String
    Default: ""
    MaxLength: 600
    AllowedPattern: ^([A-Za-z0-9./:_-]+(@https://[A-Za-z0-9./:_-]+)?(,[A-Za-z0-9./:_-]+(@https://[A-Za-z0-9./:_-]+)?)*)?$
    ConstraintDescription: must be model ids of Bedrock, or MODEL@https://HOST/v1, separated by commas
    Description: >-
      The language models that take turns to write text prompts, separated by commas. Each is MODEL@URL for an OpenAI-compatible
      API, or a model id of Bedrock. none turns Bedrock's default models off.
  PromptTokensPerDay:
    Type: Number
    Default: 500000
    MinValue: 10000
    Description: Tokens that the models of PromptModels may use in a day (UTC).
  PromptImageModel:
    Type: String
    Default: ""
    MaxLength: 200
    AllowedPattern: ^([A-Za-z0-9./:_-]+(@https://[A-Za-z0-9./:_-]+)?)?$
    ConstraintDescription: must be a model id of Bedrock, or MODEL@https://HOST/v1
    Description: >-
      The text-to-image model that generates image prompts: MODEL@URL for an OpenAI-compatible API, or the id of a Stability model
      on Bedrock. none turns Bedrock's default model off.
  PromptImagesPerDay:
    Type: Number
    Default: 100
    MinValue: 1
    MaxValue: 1000000
    Description: Requests to PromptImageModel in a day (UTC) at most.
  PromptKeysSecretArn:
    Type: String
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[A-Za-z0-9/_+=.@-]+)?$
    Description: >-
      The secret of Secrets Manager whose text is a JSON object with the API keys SN17_LLM_API_KEY (for PromptModels) and
      SN17_PICTURE_KEY (for PromptImageModel). Bedrock needs no key.
  Subtensor:
    Type: String
    Default: ""
    # A provider's key may be part of a URL.
    NoEcho: true
    # Loopback is for an emulator.
    AllowedPattern: ^(none|http://127\.0\.0\.1:[0-9]+|https://[^,\s]+(,https://[^,\s]+)*)?$
    Description: >-
      Nodes of the subtensor chain that say who is registered, separated by commas, the preferred one first. If empty,
      or none (sam deploy --guided takes no empty answer here), nothing asks the chain, and operators upload the metagraph.
  Netuid:
    Type: Number
    Default: 17
    MinValue: 0
    MaxValue: 65535
    Description: The subnet on that chain.
  SpecVersions:
    Type: String
    Default: 425-497
    AllowedPattern: ^([0-9]+(-[0-9]+)?|any)$
    Description: Versions of the chain's runtime that are known, or any. Newer ones are read with a warning, older ones are not.
  WeightsHotkeySecretArn:
    Type: String
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[A-Za-z0-9/_+=.@-]+)?$
    Description: >-
      The secret of Secrets Manager whose text is the validator's unencrypted hotkey file. With it and Subtensor, a function
      sets weights every hour. `sn17-aws deploy --weights` makes it.
  WeightsVersionKey:
    Type: Number
    Default: 0
    MinValue: 0
    Description: The version key that these weights carry, if the subnet asks for one.
  CollectorUrl:
    Type: String
    Default: ""
    AllowedPattern: ^(https://[A-Za-z0-9.-]+(:[0-9]+)?(/[A-Za-z0-9./_-]*)?)?$
    Description: Base URL of another prompt collector, whose prompts are fetched hourly. Needs WeightsHotkeySecretArn.
  AlarmEmail:
    Type: String
    Default: ""
    Description: Who is told about alarms; nobody if empty.
  LogRetentionDays:
    Type: Number
    Default: 30
    AllowedValues: [1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731]
    Description: Days that logs are kept.
  Revision:
    Type: String
    Default: ""
    AllowedPattern: ^[A-Za-z0-9]{0,10}$
    Description: >-
      Anything new lets every function publish a version; `sn17-aws deploy` sets it. By hand it is needed where only
      parameters change, because the transform does not see their values, and the alias keeps the environment of its version.
  RollBack:
    Type: String
    Default: on-alarms
    AllowedValues: [on-alarms, never]
    Description: >-
      Whether alarms roll a deployment to prod back. They count the old version's errors too, so say never to repair a
      function that fails.
  ReservedConcurrency:
    Type: Number
    Default: 0
    MinValue: 0
    MaxValue: 500
    Description: >-
      Concurrent executions that dispatch and sweeper each have for themselves, and at most, so that a flood of
      requests cannot stop timers; 0 for none, else 2 or more. Lambda leaves 100 to the others, and new accounts have
      less than that altogether.
  GatewayConcurrency:
    Type: Number
    Default: 100
    MinValue: 0
    Description: >-
      Requests of clients and operators that are served at once at most, which bounds what a flood costs; 0 for as many as
      the account allows. Lambda takes it from the account's limit and wants 100 left over, so say 0 where that is small.
  MinerConcurrency:
    Type: Number
    Default: 300
    MinValue: 0
    Description: The same for requests of miners, each of which may wait 25 s for its verdict.
  WaitingMiners:
    Type: Number
    Default: 0
    MinValue: 0
    MaxValue: 1000
    Description: >-
      Miners that may wait for their verdicts at once; the others are told that theirs is pending. With 0 any number may,
      unless the function scores and MinerConcurrency is 0: then 2 may, since each takes an execution that scoring needs.
  Slowdown:
    Type: String
    Default: "true"
    AllowedValues: ["true", "false"]
    Description: Whether the miners' cooldowns get longer while scoring is behind.
  MonthlyBudget:
    Type: Number
    Default: 200
    MinValue: 0
    Description: >-
      Dollars a month. AlarmEmail is told when the account has spent four fifths of it, and when it is going to spend more;
      0 for no budget.
  BudgetInStack:
    Type: String
    Default: "true"
    AllowedValues: ["false", "true"]
    Description: >-
      false in regions whose CloudFormation has no budgets. `sn17-aws deploy` sets it there, and makes the budget itself.
  WebAclArn:
    Type: String
    Default: ""
    AllowedPattern: ^(arn:aws[a-z-]*:wafv2:us-east-1:[0-9]{12}:global/webacl/[A-Za-z0-9/_-]+)?$
    Description: A web ACL of AWS WAF (scope CLOUDFRONT) for the distribution, such as one that limits rates; none if empty.
  Architecture:
    Type: String
    Default: arm64
    AllowedValues: [arm64, x86_64]
    Description: The processor that the functions were built for. The one that scores is always built for x86_64.

Rules:
  DomainsHaveCertificate:
    RuleCondition: !Not [!Equals [!Ref Domains, ""]]
    Assertions:
      - Assert: !Not [!Equals [!Ref CertificateArn, ""]]
        AssertDescription: Domains need CertificateArn.
  WeightsHaveChain:
    RuleCondition: !Not [!Equals [!Ref WeightsHotkeySecretArn, ""]]
    Assertions:
      - Assert: !Not [!Or [!Equals [!Ref Subtensor, ""], !Equals [!Ref Subtensor, none]]]
        AssertDescription: Weights need a node of the chain in Subtensor.
  CollectorHasHotkey:
    RuleCondition: !Not [!Equals [!Ref CollectorUrl, ""]]
    Assertions:
      - Assert: !Not [!Equals [!Ref WeightsHotkeySecretArn, ""]]
        AssertDescription: CollectorUrl needs WeightsHotkeySecretArn, whose hotkey signs the requests.
  WorkerHasImage:
    RuleCondition: !Or [!Equals [!Ref Worker, CPU], !Equals [!Ref Worker, GPU], !Equals [!Ref Worker, GPU-only]]
    Assertions:
      - Assert: !Not [!Equals [!Ref WorkerImage, ""]]
        AssertDescription: Containers need WorkerImage; say Worker=Lambda to score without them.
  JudgeHasImage:
    RuleCondition: !And
      - !Not [!Equals [!Ref JudgeUrl, ""]]
      - !Equals [!Ref Judge, auto]
      - !Not [!Equals [!Ref WorkerImage, ""]]
      - !Not [!Equals [!Ref Worker, Lambda]]
      - !Not [!Equals [!Ref Worker, GPU]]
    Assertions:
      - Assert: !Not [!Equals [!Ref JudgeImage, ""]]
        AssertDescription: Where only containers score, a vision model needs JudgeImage, the program that asks it.
  JudgeHasWorker:
    RuleCondition: !And [!Not [!Equals [!Ref JudgeUrl, ""]], !Equals [!Ref Judge, auto]]
    Assertions:
      - Assert: !Not [!Equals [!Ref Worker, none]]
        AssertDescription: >-
          Duelists run in the workers' network. Where both run elsewhere, leave JudgeUrl empty and say judge.enabled in
          Policy.
  BedrockJudgeHasFunction:
    RuleCondition: !And [!Equals [!Ref Bedrock, "true"], !Equals [!Ref Judge, auto], !Equals [!Ref JudgeUrl, ""]]
    Assertions:
      - Assert: !Or
          - !Equals [!Ref Worker, Lambda]
          - !Equals [!Ref Worker, GPU]
          - !And [!Equals [!Ref Worker, auto], !Equals [!Ref WorkerImage, ""]]
        AssertDescription: Only the scoring function can ask a judge on Bedrock. Say Worker=Lambda, Worker=GPU or Judge=built-in.
  TimersCanBeLimited:
    # An event source's MaximumConcurrency is 2 at least.
    Assertions:
      - Assert: !Not [!Equals [!Ref ReservedConcurrency, "1"]]
        AssertDescription: ReservedConcurrency is 0 or at least 2.

Mappings:
  Stages:
    # Resolved by the SAM transform, which knows parameters and mappings but no conditions.
    dev: { Canary: "false" }
    prod: { Canary: "true" }
  Defaults:
    # Not the parameters' defaults, which a stack would keep after Bedrock has retired a model.
    Bedrock:
      JudgeModel: mistral.mistral-large-3-675b-instruct
      JudgeTokensPerDay: "200000000"
      PromptModels: amazon.nova-lite-v1:0,qwen.qwen3-32b-v1:0,nvidia.nemotron-nano-3-30b
      PromptImageModel: stability.stable-image-core-v1:1

Conditions:
  ProtectsTable: !And [!Equals [!Ref Stage, prod], !Equals [!Ref TableProtection, "true"]]
  HasModeration: !Not [!Equals [!Ref ModerationUrl, ""]]
  HasModerationKey: !And [!Condition HasModeration, !Not [!Equals [!Ref ModerationKeySecretArn, ""]]]
  HasGeneratorKeys: !Not [!Equals [!Ref GeneratorKeysSecretArn, ""]]
  # With keys alone, the function finishes the paid jobs of generators that have been removed.
  HasGenerators: !Or [!Not [!Equals [!Ref Generators, ""]], !Condition HasGeneratorKeys]
  HasDomains: !And [!Not [!Equals [!Ref Domains, ""]], !Not [!Equals [!Ref CertificateArn, ""]]]
  HasEdge: !Not [!Equals [!Ref EdgeUrl, ""]]
  HasNetworkName: !Not [!Equals [!Ref NetworkName, ""]]
  HasContact: !Not [!Equals [!Ref Contact, ""]]
  HasOnlyScorer: !Or [!Equals [!Ref Worker, Lambda], !And [!Equals [!Ref Worker, auto], !Equals [!Ref WorkerImage, ""]]]
  HasScorerAndWorker: !Equals [!Ref Worker, GPU]
  HasScorer: !Or [!Condition HasOnlyScorer, !Condition HasScorerAndWorker]
  # Containers.
  HasWorker: !Not [!Or [!Condition HasOnlyScorer, !Equals [!Ref Worker, none]]]
  IsGpu: !Or [!Equals [!Ref Worker, GPU], !Equals [!Ref Worker, GPU-only]]
  HasBedrock: !Equals [!Ref Bedrock, "true"]
  HasJudgeUrl: !And [!Equals [!Ref Judge, auto], !Not [!Equals [!Ref JudgeUrl, ""]]]
  HasBedrockJudge: !And [!Condition HasBedrock, !Equals [!Ref Judge, auto], !Equals [!Ref JudgeUrl, ""]]
  HasDefaultBedrockJudge: !And [!Condition HasBedrockJudge, !Equals [!Ref JudgeModel, zai-org/GLM-4.1V-9B-Thinking]]
  HasJudgeModel: !Or [!Condition HasJudgeUrl, !Condition HasBedrockJudge]
  HasBuiltInJudge: !Or
    - !Equals [!Ref Judge, built-in]
    - !And [!Equals [!Ref Judge, auto], !Not [!Condition HasJudgeModel], !Not [!Equals [!Ref Worker, none]]]
  HasClientsPairsReader: !And [!Condition HasScorer, !Or [!Condition HasJudgeModel, !Condition HasWorker]]
  # Containers that ask the model.
  HasJudge: !And [!Condition HasWorker, !Condition HasJudgeUrl, !Not [!Equals [!Ref JudgeImage, ""]]]
  HasJudgeKey: !And [!Condition HasJudgeUrl, !Not [!Equals [!Ref JudgeKeySecretArn, ""]]]
  NamesPromptModels: !Not [!Equals [!Ref PromptModels, ""]]
  NamesPromptImageModel: !Not [!Equals [!Ref PromptImageModel, ""]]
  HasPrompts: !Or [!Condition HasBedrock, !Condition NamesPromptModels, !Condition NamesPromptImageModel]
  HasPromptKeys: !Not [!Equals [!Ref PromptKeysSecretArn, ""]]
  HasJudgeExtraBody: !Not [!Equals [!Ref JudgeExtraBody, ""]]
  HasModerationExtraBody: !Not [!Equals [!Ref ModerationExtraBody, ""]]
  HasCallLimit: !Not [!Equals [!Ref JudgeCallsPerMinute, "0"]]
  HasTokenLimit: !Not [!Equals [!Ref JudgeTokensPerDay, "0"]]
  HasTokenBudget: !Or [!Condition HasTokenLimit, !Condition HasBedrockJudge]
  HasChain: !Not [!Or [!Equals [!Ref Subtensor, ""], !Equals [!Ref Subtensor, none]]]
  HasWeights: !Not [!Equals [!Ref WeightsHotkeySecretArn, ""]]
  HasCollector: !Not [!Equals [!Ref CollectorUrl, ""]]
  HasAlarmEmail: !Not [!Equals [!Ref AlarmEmail, ""]]
  HasReserve: !Not [!Equals [!Ref ReservedConcurrency, "0"]]
  HasGatewayLimit: !Not [!Equals [!Ref GatewayConcurrency, "0"]]
  HasMinerLimit: !Not [!Equals [!Ref MinerConcurrency, "0"]]
  CanMinersStarveScorer: !And [!Condition HasScorer, !Not [!Condition HasMinerLimit], !Equals [!Ref WaitingMiners, "0"]]
  SlowsDown: !Equals [!Ref Slowdown, "true"]
  RollsBack: !Equals [!Ref RollBack, on-alarms]
  HasBudget: !And [!Condition HasAlarmEmail, !Not [!Equals [!Ref MonthlyBudget, "0"]], !Equals [!Ref BudgetInStack, "true"]]
  HasWebAcl: !Not [!Equals [!Ref WebAclArn, ""]]

Globals:
  Function:
    Runtime: provided.al2023
    Handler: bootstrap
    AutoPublishAlias: live
    Environment:
      Variables:
        SN17_STAGE: !Ref Stage
        SN17_TABLE: !Ref Table
        RUST_LOG: info

Resources:
  # ---- State ---------------------------------------------------------------------------------------------------------

  Table:
    Type: AWS::DynamoDB::Table
    DeletionPolicy: Delete
    UpdateReplacePolicy: Retain
    Properties:
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions:
        - { AttributeName: pk, AttributeType: S }
        - { AttributeName: sk, AttributeType: S }
        - { AttributeName: qp, AttributeType: S }
        - { AttributeName: qs, AttributeType: S }
        - { AttributeName: dp, AttributeType: S }
        - { AttributeName: ds, AttributeType: S }
        - { AttributeName: op, AttributeType: S }
        - { AttributeName: os, AttributeType: S }
      KeySchema:
        - { AttributeName: pk, KeyType: HASH }
        - { AttributeName: sk, KeyType: RANGE }
      GlobalSecondaryIndexes:
        # Open tasks by shard, oldest first, and the lists of API keys and of judged duels.
        - IndexName: open
          KeySchema:
            - { AttributeName: qp, KeyType: HASH }
            - { AttributeName: qs, KeyType: RANGE }
          Projection: { ProjectionType: INCLUDE, NonKeyAttributes: [exp] }
        # What needs attention by a certain time, by shard.
        - IndexName: due
          KeySchema:
            - { AttributeName: dp, KeyType: HASH }
            - { AttributeName: ds, KeyType: RANGE }
          Projection: { ProjectionType: INCLUDE, NonKeyAttributes: [exp] }
        # The tasks of each API key, by time.
        - IndexName: owned
          KeySchema:
            - { AttributeName: op, KeyType: HASH }
            - { AttributeName: os, KeyType: RANGE }
          Projection: { ProjectionType: INCLUDE, NonKeyAttributes: [exp] }
      StreamSpecification: { StreamViewType: NEW_IMAGE }
      TimeToLiveSpecification: { AttributeName: ttl, Enabled: true }
      PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true }
      SSESpecification: { SSEEnabled: true }
      DeletionProtectionEnabled: !If [ProtectsTable, true, false]

  Bucket:
    Type: AWS::S3::Bucket
    # A bucket with blobs in it cannot be deleted; they expire by themselves.
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      BucketEncryption:
        ServerSideEncryptionConfiguration:
          - ServerSideEncryptionByDefault: { SSEAlgorithm: AES256 }
      OwnershipControls:
        Rules:
          - ObjectOwnership: BucketOwnerEnforced
      PublicAccessBlockConfiguration:
        BlockPublicAcls: true
        BlockPublicPolicy: true
        IgnorePublicAcls: true
        RestrictPublicBuckets: true
      VersioningConfiguration: { Status: Enabled }
      LifecycleConfiguration:
        Rules:
          # A blob outlives the item that names it: submissions are kept 48 h, and a day is S3's grain (BL-1).
          - { Id: submissions, Status: Enabled, Prefix: submissions/, ExpirationInDays: 3, NoncurrentVersionExpiration: { NoncurrentDays: 1 } }
          - { Id: prompts, Status: Enabled, Prefix: prompts/, ExpirationInDays: 3, NoncurrentVersionExpiration: { NoncurrentDays: 1 } }
          - { Id: previews, Status: Enabled, Prefix: previews/, ExpirationInDays: 3, NoncurrentVersionExpiration: { NoncurrentDays: 1 } }
          # The records of judged duels and their pictures, which are kept 30 days (the policy's duels.lifetime_secs).
          - { Id: duels, Status: Enabled, Prefix: duels/, ExpirationInDays: 31 }
          # What clients keep, until the start of the day after the last of the policy's tasks.kept_days.
          - { Id: kept, Status: Enabled, Prefix: kept/, ExpirationInDays: 367 }
          # Paid files stay until their generator has submitted them. Users' presets never expire: generator-presets/.
          - { Id: generators, Status: Enabled, Prefix: generators/, NoncurrentVersionExpiration: { NoncurrentDays: 1 } }
          # The tasks in the library of a network on demand never expire: objects/.
          # The operator's prompts and pictures never expire: own/, and library/, which the sweeper makes of it.
          # Deleted files stay as long as the table's history. For the short-lived ones above that would multiply the storage.
          - { Id: versions, Status: Enabled, NoncurrentVersionExpiration: { NoncurrentDays: 35 }, ExpiredObjectDeleteMarker: true }
          # The sweeper aborts stale uploads within minutes; this is the net under it.
          - Id: unfinished
            Status: Enabled
            AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 }
      # A page that follows a result's link carries its headers with it, and reads the answer as it does the gateway's. The
      # link itself is the permission. S3 takes no "*" for the headers that it exposes.
      CorsConfiguration:
        CorsRules:
          - AllowedMethods: [GET]
            AllowedOrigins: ["*"]
            AllowedHeaders: ["*"]
            ExposedHeaders: [accept-ranges, content-disposition, content-length, content-range, etag, last-modified]
            MaxAge: 86400

  BucketPolicy:
    Type: AWS::S3::BucketPolicy
    Properties:
      Bucket: !Ref Bucket
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Sid: TlsOnly
            Effect: Deny
            Principal: "*"
            Action: s3:*
            Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"]
            Condition: { Bool: { "aws:SecureTransport": "false" } }

  ApiKeySecret:
    Type: AWS::SecretsManager::Secret
    # A protected or restored table is of no use without it, and CloudFormation deletes secrets without a recovery period.
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Description: What API keys are hashed with. Lose it and every key is void.
      GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true }

  AdminKeySecret:
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: Delete
    UpdateReplacePolicy: Retain
    Properties:
      Description: What operators send as x-admin-key.
      GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true }

  FrontSecret:
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      Description: What the distribution adds to each request, so that the functions reject all other callers.
      GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true }

  # ---- Queues --------------------------------------------------------------------------------------------------------
  # The queues that have dead letters carry a name, because each side of a redrive names the other.

  ScoringQueue:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      QueueName: !Sub "${AWS::StackName}-scoring"
      SqsManagedSseEnabled: true
      # Lambda demands the scoring function's timeout, and needs time beyond that to retry a throttled invocation within one
      # delivery. AWS recommends six times the timeout, but a function that fails to start would then hide its message
      # beyond a task's deadline. Whoever takes a message sets the policy's submissions.visibility_secs instead, and
      # prolongs that while it works.
      VisibilityTimeout: 360
      # Two days, the policy's submissions.lifetime_secs.
      MessageRetentionPeriod: 172800
      ReceiveMessageWaitTimeSeconds: 20
      RedrivePolicy:
        deadLetterTargetArn: !GetAtt ScoringDeadLetters.Arn
        # The policy's submissions.attempts_max, as in the embedded store: what a worker gives up is settled as a failure
        # of ours and stays in the dead letters, for operators to see and to send to scoring again. A delivery that a
        # worker gives back when it is taken away counts as well.
        maxReceiveCount: 3

  # Clients' results, and on Lambda their comparisons too. Programs derive the name (docs/design/overload.md).
  ClientsScoringQueue:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      QueueName: !Sub "${AWS::StackName}-scoring-clients"
      SqsManagedSseEnabled: true
      VisibilityTimeout: 360
      MessageRetentionPeriod: 172800
      RedrivePolicy:
        deadLetterTargetArn: !GetAtt ScoringDeadLetters.Arn
        maxReceiveCount: 3

  ScoringDeadLetters:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      SqsManagedSseEnabled: true
      MessageRetentionPeriod: 1209600
      RedriveAllowPolicy:
        redrivePermission: byQueue
        sourceQueueArns:
          - !Sub "arn:${AWS::Partition}:sqs:${AWS::Region}:${AWS::AccountId}:${AWS::StackName}-scoring"
          - !Sub "arn:${AWS::Partition}:sqs:${AWS::Region}:${AWS::AccountId}:${AWS::StackName}-scoring-clients"

  TimersQueue:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      QueueName: !Sub "${AWS::StackName}-timers"
      SqsManagedSseEnabled: true
      # A timer that fails is tried again after this time, so it is short. Lambda demands the sweeper's timeout (120 s),
      # and retries a throttled invocation during the remaining minute.
      VisibilityTimeout: 180
      MessageRetentionPeriod: 172800
      RedrivePolicy:
        deadLetterTargetArn: !GetAtt TimersDeadLetters.Arn
        # Half an hour of failing or of being throttled.
        maxReceiveCount: 10

  TimersDeadLetters:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      SqsManagedSseEnabled: true
      MessageRetentionPeriod: 1209600
      RedriveAllowPolicy:
        redrivePermission: byQueue
        sourceQueueArns: [!Sub "arn:${AWS::Partition}:sqs:${AWS::Region}:${AWS::AccountId}:${AWS::StackName}-timers"]

  JudgingQueue:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      QueueName: !Sub "${AWS::StackName}-judging"
      SqsManagedSseEnabled: true
      # As for scoring, with the policy's judge.visibility_secs.
      VisibilityTimeout: 360
      MessageRetentionPeriod: 172800
      ReceiveMessageWaitTimeSeconds: 20
      RedrivePolicy:
        deadLetterTargetArn: !GetAtt JudgingDeadLetters.Arn
        # The policy's judge.attempts_max: at the last one a worker gives the pair up by itself.
        maxReceiveCount: 5

  # Clients' comparisons, where containers or a vision model judge.
  ClientsJudgingQueue:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      QueueName: !Sub "${AWS::StackName}-judging-clients"
      SqsManagedSseEnabled: true
      VisibilityTimeout: 360
      MessageRetentionPeriod: 172800
      RedrivePolicy:
        deadLetterTargetArn: !GetAtt JudgingDeadLetters.Arn
        maxReceiveCount: 5

  # Pairs whose every worker died. No program reads them: the calendar sends a duel to the judge again and then ends it,
  # and a client's task ends at its deadline.
  JudgingDeadLetters:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      SqsManagedSseEnabled: true
      MessageRetentionPeriod: 1209600
      RedriveAllowPolicy:
        redrivePermission: byQueue
        sourceQueueArns:
          - !Sub "arn:${AWS::Partition}:sqs:${AWS::Region}:${AWS::AccountId}:${AWS::StackName}-judging"
          - !Sub "arn:${AWS::Partition}:sqs:${AWS::Region}:${AWS::AccountId}:${AWS::StackName}-judging-clients"

  # Where the table's stream names the records whose effects dispatch could not send for an hour. The sweeper finds the
  # items by their due time, so these messages are for people only.
  DispatchFailures:
    Type: AWS::SQS::Queue
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      SqsManagedSseEnabled: true
      MessageRetentionPeriod: 1209600

  # Wakes the hosted generators. It needs no dead letters, because the sweeper wakes a generator whose message is lost.
  GeneratorsQueue:
    Type: AWS::SQS::Queue
    Condition: HasGenerators
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      SqsManagedSseEnabled: true
      # Lambda demands the function's timeout. It retries a throttled invocation during the remaining minute.
      VisibilityTimeout: 960
      # A message that keeps failing is delivered four times.
      MessageRetentionPeriod: 3600

  # ---- gateway: clients, operators, health ---------------------------------------------------------------------------

  Gateway:
    Type: AWS::Serverless::Function
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/gateway/
      AutoPublishCodeSha256: !Ref Revision
      Description: Clients' and operators' routes.
      Role: !GetAtt GatewayRole.Arn
      Architectures: [!Ref Architecture]
      # One whole processor. Conversions to PLY take 400 MB at most: the splats, and a PLY as large as Lambda streams.
      MemorySize: 1769
      # Lambda streams 200 MB at most, and at 2 MB/s beyond the first 6 MB: 100 s, after the conversion.
      Timeout: 180
      ReservedConcurrentExecutions: !If [HasGatewayLimit, !Ref GatewayConcurrency, !Ref "AWS::NoValue"]
      LoggingConfig: { LogGroup: !Ref GatewayLogs }
      Environment:
        Variables:
          SN17_BUCKET: !Ref Bucket
          SN17_SCORING_QUEUE_URL: !Ref ScoringQueue
          SN17_SCORING_DEAD_LETTERS_URL: !Ref ScoringDeadLetters
          SN17_JUDGING_QUEUE_URL: !Ref JudgingQueue
          SN17_SHARDS: !Ref Shards
          SN17_POLICY: !Ref Policy
          SN17_REFUSED_WORDS: !Ref RefusedWords
          # Without a service they take nothing of the 4 KiB for all variables.
          SN17_MODERATION_URL: !If [HasModeration, !Ref ModerationUrl, !Ref "AWS::NoValue"]
          SN17_MODERATION_KEY_SECRET_ID: !If [HasModeration, !Ref ModerationKeySecretArn, !Ref "AWS::NoValue"]
          SN17_MODERATION_MODEL: !If [HasModeration, !Ref ModerationModel, !Ref "AWS::NoValue"]
          SN17_MODERATION_EXTRA_BODY: !If [HasModerationExtraBody, !Ref ModerationExtraBody, !Ref "AWS::NoValue"]
          SN17_MODERATION_TIMEOUT_SECS: !If [HasModeration, !Ref ModerationTimeoutSecs, !Ref "AWS::NoValue"]
          SN17_MODERATION_TEXT_ONLY: !If [HasModeration, !Ref ModerationTextOnly, !Ref "AWS::NoValue"]
          SN17_MODERATION_OPTIONAL: !If [HasModeration, !Ref ModerationOptional, !Ref "AWS::NoValue"]
          SN17_JUDGE_URL: !Ref JudgeUrl
          SN17_JUDGE: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_API_KEY_SECRET_ID: !GetAtt ApiKeySecret.Id
          SN17_ADMIN_KEY_SECRET_ID: !GetAtt AdminKeySecret.Id
          SN17_PUBLIC_URL: !Ref PublicUrl
          SN17_NETWORK_NAME: !If [HasNetworkName, !Ref NetworkName, !Ref "AWS::NoValue"]
          SN17_CONTACT: !If [HasContact, !Ref Contact, !Ref "AWS::NoValue"]
          # Without the function, an image of containers may have other models.
          SN17_MODELS_VERSION: !If [HasScorer, open-7, !Ref "AWS::NoValue"]
          SN17_EDGE_URL: !If [HasEdge, !Ref EdgeUrl, !Ref "AWS::NoValue"]
          SN17_FRONT_SECRET: !Sub "{{resolve:secretsmanager:${FrontSecret}}}"
      FunctionUrlConfig:
        # Public, because clients authenticate by API key and operators by admin key; neither can sign SigV4.
        AuthType: NONE
        # A splat is larger than the 6 MiB of a buffered answer.
        InvokeMode: RESPONSE_STREAM
      DeploymentPreference:
        Enabled: !FindInMap [Stages, !Ref Stage, Canary]
        Type: Canary10Percent5Minutes
        Role: !GetAtt DeploymentRole.Arn
        Alarms: !If [RollsBack, [!Ref GatewayErrors, !Ref Gateway5xx], []]

  GatewayLogs:
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  GatewayRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: gateway
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Items
                Effect: Allow
                # A transaction needs the permissions of what is in it.
                Action:
                  - dynamodb:BatchGetItem
                  - dynamodb:DeleteItem
                  - dynamodb:GetItem
                  - dynamodb:PutItem
                  - dynamodb:UpdateItem
                Resource: !GetAtt Table.Arn
              - Sid: OpenTasksApiKeysAndTheirTasks
                Effect: Allow
                Action: dynamodb:Query
                Resource: [!GetAtt Table.Arn, !Sub "${Table.Arn}/index/open", !Sub "${Table.Arn}/index/owned"]
              # Clients' pictures, and the results that clients download and validators return.
              - Sid: PromptsAndResults
                Effect: Allow
                Action: [s3:AbortMultipartUpload, s3:DeleteObject, s3:GetObject, s3:PutObject]
                Resource: [!Sub "${Bucket.Arn}/kept/*", !Sub "${Bucket.Arn}/objects/*", !Sub "${Bucket.Arn}/prompts/*", !Sub "${Bucket.Arn}/submissions/*"]
              # The status tells whether the operator has uploaded prompts.
              - { Sid: PromptSetIndex, Effect: Allow, Action: s3:GetObject, Resource: !Sub "${Bucket.Arn}/library/index.json" }
              # The pictures that were judged, which anybody may see.
              - Sid: Duels
                Effect: Allow
                Action: s3:GetObject
                Resource: !Sub "${Bucket.Arn}/duels/*"
              # It makes the mesh of a result when that is first asked for.
              - Sid: Meshes
                Effect: Allow
                Action: [s3:AbortMultipartUpload, s3:PutObject]
                Resource: !Sub "${Bucket.Arn}/previews/meshes/*"
              # The pictures and meshes of results, which go with a task that its client deletes.
              - Sid: Previews
                Effect: Allow
                Action: [s3:DeleteObject, s3:GetObject]
                Resource: !Sub "${Bucket.Arn}/previews/*"
              # Without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Bucket.Arn }
              - Sid: Secrets
                Effect: Allow
                Action: secretsmanager:GetSecretValue
                Resource: [!GetAtt ApiKeySecret.Id, !GetAtt AdminKeySecret.Id]
              - Sid: Scoring
                Effect: Allow
                Action: [sqs:GetQueueAttributes, sqs:SendMessage]
                Resource: !GetAtt ScoringQueue.Arn
              - { Sid: Judging, Effect: Allow, Action: sqs:GetQueueAttributes, Resource: !GetAtt JudgingQueue.Arn }
              - Sid: DeadLetters
                Effect: Allow
                Action: [sqs:ChangeMessageVisibility, sqs:DeleteMessage, sqs:GetQueueAttributes, sqs:ReceiveMessage]
                Resource: !GetAtt ScoringDeadLetters.Arn
              - Sid: ClientsBacklog
                Effect: Allow
                Action: sqs:GetQueueAttributes
                Resource: [!GetAtt ClientsScoringQueue.Arn, !GetAtt ClientsJudgingQueue.Arn]
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt GatewayLogs.Arn
        - !If
          - HasModerationKey
          - PolicyName: moderation-key
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Key, Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref ModerationKeySecretArn }
          - !Ref AWS::NoValue

  # ---- miner: PullTask, SubmitResults, GetVersion --------------------------------------------------------------------

  Miner:
    Type: AWS::Serverless::Function
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/miner/
      AutoPublishCodeSha256: !Ref Revision
      Description: Miners' routes.
      Role: !GetAtt MinerRole.Arn
      Architectures: [!Ref Architecture]
      # Most of its time it waits for verdicts, and pays for its memory meanwhile. The largest body takes a fraction of this,
      # but less would leave it too little of a processor.
      MemorySize: 256
      # SubmitResults waits up to 25 s for its verdict.
      Timeout: 60
      ReservedConcurrentExecutions: !If [HasMinerLimit, !Ref MinerConcurrency, !Ref "AWS::NoValue"]
      LoggingConfig: { LogGroup: !Ref MinerLogs }
      Environment:
        Variables:
          SN17_BUCKET: !Ref Bucket
          SN17_SCORING_QUEUE_URL: !Ref ScoringQueue
          SN17_SHARDS: !Ref Shards
          SN17_POLICY: !Ref Policy
          SN17_REFUSED_WORDS: !Ref RefusedWords
          SN17_JUDGE_URL: !Ref JudgeUrl
          SN17_JUDGE: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
          SN17_WAITING_MINERS: !If [CanMinersStarveScorer, "2", !Ref WaitingMiners]
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_EDGE_URL: !If [HasEdge, !Ref EdgeUrl, !Ref "AWS::NoValue"]
          SN17_FRONT_SECRET: !Sub "{{resolve:secretsmanager:${FrontSecret}}}"
      FunctionUrlConfig:
        # Public, because miners are unmodified dendrites: they sign each request with their hotkey, which the function
        # verifies, and cannot sign SigV4.
        AuthType: NONE
        InvokeMode: BUFFERED
      DeploymentPreference:
        Enabled: !FindInMap [Stages, !Ref Stage, Canary]
        Type: Canary10Percent5Minutes
        Role: !GetAtt DeploymentRole.Arn
        Alarms: !If [RollsBack, [!Ref MinerErrors, !Ref Miner5xx], []]

  MinerLogs:
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  MinerRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: miner
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Items
                Effect: Allow
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem, dynamodb:PutItem]
                Resource: !GetAtt Table.Arn
              - Sid: PresentMiners
                Effect: Allow
                Action: dynamodb:Query
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#presence"] }
              # Which miners the waiting tasks name.
              - Sid: ChosenMiners
                Effect: Allow
                Action: dynamodb:Query
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#entry"] }
              - Sid: OpenTasks
                Effect: Allow
                Action: dynamodb:Query
                Resource: !Sub "${Table.Arn}/index/open"
              - Sid: Splats
                Effect: Allow
                # It reads a large splat that a miner has uploaded straight to the bucket.
                Action: [s3:AbortMultipartUpload, s3:DeleteObject, s3:GetObject, s3:PutObject]
                Resource: !Sub "${Bucket.Arn}/submissions/*"
              - Sid: Pictures
                Effect: Allow
                Action: s3:GetObject
                Resource:
                  - !Sub "${Bucket.Arn}/library/*"
                  - !Sub "${Bucket.Arn}/prompts/*"
                  # A paid job may be resumed after its task has been kept or filed.
                  - !Sub "${Bucket.Arn}/kept/*/prompt"
                  - !Sub "${Bucket.Arn}/kept/*/prompt.*"
                  - !Sub "${Bucket.Arn}/objects/*/prompt"
                  - !Sub "${Bucket.Arn}/objects/*/prompt.*"
              # Without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Bucket.Arn }
              - Sid: Backlog
                Effect: Allow
                Action: sqs:GetQueueAttributes
                Resource: !GetAtt ScoringQueue.Arn
              - Sid: ClientsBacklog
                Effect: Allow
                Action: sqs:GetQueueAttributes
                Resource: !GetAtt ClientsScoringQueue.Arn
              # Whether workers read the clients' queues.
              - Sid: Consumers
                Effect: Allow
                Action: dynamodb:Query
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["X#backlog-consumers"] }
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt MinerLogs.Arn

  # ---- dispatch: effects from the table's stream to the queues -------------------------------------------------------

  Dispatch:
    Type: AWS::Serverless::Function
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/dispatch/
      AutoPublishCodeSha256: !Ref Revision
      Description: Sends the effects of committed decisions to the queues.
      Role: !GetAtt DispatchRole.Arn
      Architectures: [!Ref Architecture]
      MemorySize: 256
      Timeout: 30
      ReservedConcurrentExecutions: !If [HasReserve, !Ref ReservedConcurrency, !Ref "AWS::NoValue"]
      LoggingConfig: { LogGroup: !Ref DispatchLogs }
      Environment:
        Variables:
          SN17_SCORING_QUEUE_URL: !Ref ScoringQueue
          SN17_TIMERS_QUEUE_URL: !Ref TimersQueue
          SN17_JUDGING_QUEUE_URL: !Ref JudgingQueue
          SN17_GENERATORS_QUEUE_URL: !If [HasGenerators, !Ref GeneratorsQueue, !Ref "AWS::NoValue"]
      Events:
        Effects:
          Type: DynamoDB
          Properties:
            Stream: !GetAtt Table.StreamArn
            StartingPosition: TRIM_HORIZON
            BatchSize: 100
            ParallelizationFactor: !Ref DispatchConcurrency
            FilterCriteria:
              Filters:
                - Pattern: '{"dynamodb":{"NewImage":{"fx":{"S":[{"exists":true}]}}}}'
                # A new task wakes the hosted generators.
                - !If
                  - HasGenerators
                  - Pattern: '{"eventName":["INSERT"],"dynamodb":{"Keys":{"pk":{"S":[{"prefix":"T#"}]},"sk":{"S":["T"]}}}}'
                  - !Ref AWS::NoValue
            FunctionResponseTypes: [ReportBatchItemFailures]
            BisectBatchOnFunctionError: true
            # Tried for an hour, however often, so that no outage of SQS below that loses an effect. What is lost after
            # it the sweeper repairs: tasks within a minute of their due time, but submissions only resend_secs (900 s)
            # after they were handed in, which is later than the deadline of a task (600 s). A record that cannot be read
            # is passed over at once; one that crashes the function is found by bisection and holds up, for that hour, one
            # of its shard's DispatchConcurrency lanes.
            MaximumRetryAttempts: -1
            MaximumRecordAgeInSeconds: 3600
            DestinationConfig:
              OnFailure: { Type: SQS, Destination: !GetAtt DispatchFailures.Arn }
      DeploymentPreference:
        Enabled: !FindInMap [Stages, !Ref Stage, Canary]
        Type: Canary10Percent5Minutes
        Role: !GetAtt DeploymentRole.Arn
        Alarms: !If [RollsBack, [!Ref DispatchErrors], []]

  DispatchLogs:
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  DispatchRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: dispatch
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Stream
                Effect: Allow
                Action:
                  - dynamodb:DescribeStream
                  - dynamodb:GetRecords
                  - dynamodb:GetShardIterator
                  - dynamodb:ListStreams
                Resource: !GetAtt Table.StreamArn
              - Sid: Effects
                Effect: Allow
                Action: sqs:SendMessage
                Resource:
                  - !GetAtt ScoringQueue.Arn
                  - !GetAtt TimersQueue.Arn
                  - !GetAtt JudgingQueue.Arn
                  - !GetAtt DispatchFailures.Arn
              - Sid: ClientsEffects
                Effect: Allow
                Action: sqs:SendMessage
                Resource: [!GetAtt ClientsScoringQueue.Arn, !GetAtt ClientsJudgingQueue.Arn]
              # Whether workers read the clients' queues.
              - Sid: Consumers
                Effect: Allow
                Action: dynamodb:Query
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["X#backlog-consumers"] }
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt DispatchLogs.Arn
        - !If
          - HasGenerators
          - PolicyName: wake-generators
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Wake, Effect: Allow, Action: sqs:SendMessage, Resource: !GetAtt GeneratorsQueue.Arn }
          - !Ref AWS::NoValue

  # ---- sweeper: timers, and every minute duels and whatever was lost -------------------------------------------------

  Sweeper:
    Type: AWS::Serverless::Function
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/sweeper/
      AutoPublishCodeSha256: !Ref Revision
      Description: Ends tasks on time, makes duels and batches of prompts, repairs what was lost.
      Role: !GetAtt SweeperRole.Arn
      Architectures: [!Ref Architecture]
      # One whole processor, for the conversions of deliveries: the largest result takes it some 6 s, and its upload 22 s.
      # Once an hour it makes a batch of prompts, which with a full archive takes 250 MB.
      MemorySize: 1769
      Timeout: 120
      # A timer that is due in more than 15 minutes goes through its own queue several times, and the last tries of a webhook
      # more often than the 16 after which Lambda would take it for a loop. Each chain ends at its timer's time.
      RecursiveLoop: Allow
      ReservedConcurrentExecutions: !If [HasReserve, !Ref ReservedConcurrency, !Ref "AWS::NoValue"]
      LoggingConfig: { LogGroup: !Ref SweeperLogs }
      Environment:
        Variables:
          SN17_BUCKET: !Ref Bucket
          SN17_SCORING_QUEUE_URL: !Ref ScoringQueue
          SN17_SCORING_DEAD_LETTERS_URL: !Ref ScoringDeadLetters
          SN17_TIMERS_QUEUE_URL: !Ref TimersQueue
          SN17_JUDGING_QUEUE_URL: !Ref JudgingQueue
          SN17_SHARDS: !Ref Shards
          SN17_POLICY: !Ref Policy
          SN17_REFUSED_WORDS: !Ref RefusedWords
          SN17_JUDGE_URL: !Ref JudgeUrl
          SN17_JUDGE: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_GENERATORS_QUEUE_URL: !If [HasGenerators, !Ref GeneratorsQueue, !Ref "AWS::NoValue"]
          SN17_FOLLOW_COLLECTOR: !If [HasCollector, !Ref CollectorUrl, !Ref "AWS::NoValue"]
          SN17_WORKER: !If [HasWorker, !Ref Worker, !Ref "AWS::NoValue"]
          SN17_WORKERS_MIN: !If [HasWorker, !Ref WorkerMin, !Ref "AWS::NoValue"]
          SN17_WORKERS_MAX: !If [HasWorker, !Ref WorkerMax, !Ref "AWS::NoValue"]
          SN17_NO_SLOWDOWN: !If [SlowsDown, !Ref "AWS::NoValue", "true"]
          # It publishes these three, and the rules above, for the edges.
          SN17_PUBLIC_URL: !Ref PublicUrl
          SN17_NETWORK_NAME: !If [HasNetworkName, !Ref NetworkName, !Ref "AWS::NoValue"]
          SN17_CONTACT: !If [HasContact, !Ref Contact, !Ref "AWS::NoValue"]
          # It tells the edges, which then send tasks to the gateway.
          SN17_MODERATED: !If [HasModeration, "true", !Ref "AWS::NoValue"]
      Events:
        Timers:
          Type: SQS
          Properties:
            Queue: !GetAtt TimersQueue.Arn
            # Small, because a batch is handled within the 120 s that the function has.
            BatchSize: 5
            FunctionResponseTypes: [ReportBatchItemFailures]
            # Without a cap, a burst of timers would take all of the account's executions, or be throttled by the reserve.
            ScalingConfig: { MaximumConcurrency: !If [HasReserve, !Ref ReservedConcurrency, !Ref TimerConcurrency] }
        EveryMinute:
          Type: ScheduleV2
          Properties:
            # Schedules share one namespace; without this the transform names it after its logical id.
            Name: !Sub "${AWS::StackName}-every-minute"
            ScheduleExpression: rate(1 minute)
            RoleArn: !GetAtt ScheduleRole.Arn
            RetryPolicy: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 }
      # The next event comes within a minute. The scheduler's own policy is about reaching Lambda; what fails there is up to
      # Lambda, which would try it twice more beside the next one.
      EventInvokeConfig: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 }
      DeploymentPreference:
        Enabled: !FindInMap [Stages, !Ref Stage, Canary]
        Type: Canary10Percent5Minutes
        Role: !GetAtt DeploymentRole.Arn
        Alarms: !If [RollsBack, [!Ref SweeperErrors], []]

  SweeperLogs:
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  SweeperRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: sweeper
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Items
                Effect: Allow
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem, dynamodb:PutItem]
                Resource: !GetAtt Table.Arn
              # Tasks that have been in the trash for 30 days, and the deletions that requests have left unfinished.
              # The list also has what the same transactions only update.
              - Sid: TrashedItems
                Effect: Allow
                Action: dynamodb:DeleteItem
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: ["P#*", "T#*", "Z#asset", "Z#deleted-task", "Z#entry", "Z#generator-errors", "Z#library", "Z#ordered-row", "Z#originals", "Z#pending-work", "Z#presence", "Z#trash"]
              - Sid: TrashedFiles
                Effect: Allow
                Action: s3:DeleteObject
                Resource: [!Sub "${Bucket.Arn}/previews/*", !Sub "${Bucket.Arn}/submissions/*"]
              - Sid: OpenAndDue
                Effect: Allow
                Action: dynamodb:Query
                Resource: [!GetAtt Table.Arn, !Sub "${Table.Arn}/index/open", !Sub "${Table.Arn}/index/due"]
              - Sid: StaleUploads
                Effect: Allow
                Action: s3:ListBucketMultipartUploads
                Resource: !GetAtt Bucket.Arn
              - Sid: AbortStaleUploads
                Effect: Allow
                Action: s3:AbortMultipartUpload
                Resource:
                  - !Sub "${Bucket.Arn}/duels/*"
                  - !Sub "${Bucket.Arn}/generators/*"
                  - !Sub "${Bucket.Arn}/kept/*"
                  - !Sub "${Bucket.Arn}/objects/*"
                  - !Sub "${Bucket.Arn}/previews/*"
                  - !Sub "${Bucket.Arn}/prompts/*"
                  - !Sub "${Bucket.Arn}/submissions/*"
              # Files that go to their clients' own storage.
              - Sid: Deliveries
                Effect: Allow
                Action: s3:GetObject
                Resource: [!Sub "${Bucket.Arn}/kept/*", !Sub "${Bucket.Arn}/objects/*", !Sub "${Bucket.Arn}/previews/*", !Sub "${Bucket.Arn}/submissions/*"]
              - Sid: MeshesToDeliver
                Effect: Allow
                Action: [s3:DeleteObject, s3:PutObject]
                Resource: !Sub "${Bucket.Arn}/previews/meshes/*"
              # The files of a task that waits are copied onto themselves before they expire, and a late result to those that are kept.
              - Sid: Renewals
                Effect: Allow
                Action: s3:PutObject
                Resource: [!Sub "${Bucket.Arn}/kept/*", !Sub "${Bucket.Arn}/objects/*", !Sub "${Bucket.Arn}/previews/*", !Sub "${Bucket.Arn}/submissions/*"]
              # It copies ended tasks into the library. Their kept files go then, and the copies of one that was deleted meanwhile.
              - Sid: Filing
                Effect: Allow
                Action: s3:DeleteObject
                Resource: [!Sub "${Bucket.Arn}/kept/*", !Sub "${Bucket.Arn}/objects/*"]
              # Batches of prompts are made of submissions, which go then.
              - Sid: Prompts
                Effect: Allow
                Action: [s3:DeleteObject, s3:GetObject, s3:PutObject]
                Resource: !Sub "${Bucket.Arn}/prompts/*"
              # What the operator uploads is checked, and written to the library, from which the others draw.
              - { Sid: OwnFiles, Effect: Allow, Action: s3:GetObject, Resource: !Sub "${Bucket.Arn}/own/*" }
              - Sid: Library
                Effect: Allow
                Action: [s3:AbortMultipartUpload, s3:GetObject, s3:PutObject]
                Resource: !Sub "${Bucket.Arn}/library/*"
              # It lists own/. Besides, without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Bucket.Arn }
              - Sid: Scoring
                Effect: Allow
                Action: [sqs:GetQueueAttributes, sqs:SendMessage]
                Resource: !GetAtt ScoringQueue.Arn
              - Sid: DeadLetters
                Effect: Allow
                Action: [sqs:ChangeMessageVisibility, sqs:GetQueueAttributes, sqs:ReceiveMessage]
                Resource: !GetAtt ScoringDeadLetters.Arn
              - Sid: Timers
                Effect: Allow
                Action:
                  - sqs:ChangeMessageVisibility
                  - sqs:DeleteMessage
                  - sqs:GetQueueAttributes
                  - sqs:ReceiveMessage
                  - sqs:SendMessage
                Resource: !GetAtt TimersQueue.Arn
              - { Sid: Judging, Effect: Allow, Action: sqs:GetQueueAttributes, Resource: !GetAtt JudgingQueue.Arn }
              # It moves clients' messages to the regular queues when no worker reads the clients' queues.
              - Sid: StrandedMessages
                Effect: Allow
                Action: [sqs:DeleteMessage, sqs:GetQueueAttributes, sqs:ReceiveMessage]
                Resource: [!GetAtt ClientsScoringQueue.Arn, !GetAtt ClientsJudgingQueue.Arn]
              - Sid: StrandedPairs
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt JudgingQueue.Arn
              - Sid: Slowdown
                Effect: Allow
                Action: dynamodb:DeleteItem
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#slowdown"] }
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt SweeperLogs.Arn
        - !If
          - HasGenerators
          - PolicyName: wake-generators
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Wake, Effect: Allow, Action: sqs:SendMessage, Resource: !GetAtt GeneratorsQueue.Arn }
          - !Ref AWS::NoValue

  # The sweeper logs this once a minute. Miners are slowed meanwhile, so the queue's length and age hide the shortage.
  # The alarm counts the lines.
  BehindLines:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref SweeperLogs
      FilterPattern: '{ $.message = "scoring is behind" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: ScoringBehind, MetricValue: $.shortage, Unit: Count }

  ScoringBehind:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: >-
        For 15 minutes, many results have been waiting, or one result has been overdue. Check that the scorers work. Then
        increase ScorerConcurrency, or WorkerMax if containers score.
        docs/runbooks/aws.md#scoring-behind
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: ScoringBehind
      Statistic: SampleCount
      Period: 300
      EvaluationPeriods: 3
      Threshold: 3
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # The sweeper logs this every ten minutes while tasks wait, and for an hour after a competition's last miner has gone.
  NoMinerLines:
    Type: AWS::Logs::MetricFilter
    Properties:
      LogGroupName: !Ref SweeperLogs
      FilterPattern: '{ $.message = "no miner is online" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: NoMinerOnline, MetricValue: "1", Unit: Count }

  # It has no OKActions, because the lines also end when nobody uses the network.
  NoMinerOnline:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: No miner is online, so clients get no results. docs/runbooks/aws.md#no-miner-online
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: NoMinerOnline
      Statistic: Sum
      Period: 900
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]

  # The workers' stack scales to this number.
  WantedWorkersLines:
    Type: AWS::Logs::MetricFilter
    Condition: HasWorker
    Properties:
      LogGroupName: !Ref SweeperLogs
      FilterPattern: '{ $.message = "wanted workers" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: WantedWorkers, MetricValue: $.workers, Unit: Count }

  ScheduleRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: { Service: scheduler.amazonaws.com }
            Action: sts:AssumeRole
            Condition: { StringEquals: { "aws:SourceAccount": !Ref "AWS::AccountId" } }
      Policies:
        - PolicyName: invoke-sweeper
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: lambda:InvokeFunction, Resource: !Ref Sweeper.Alias }

  # ---- scorer: scores and judges, alone or beside GPU workers --------------------------------------------------------

  Scorer:
    Type: AWS::Serverless::Function
    Condition: HasScorer
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: gpu-workers/function/
      AutoPublishCodeSha256: !Ref Revision
      Description: Renders and scores submissions, and judges duels.
      Role: !GetAtt ScorerRole.Arn
      # ONNX Runtime is reported to crash on Lambda's arm64, which hides the files that describe the processor.
      Architectures: [x86_64]
      # The most that a new account allows. It holds the models and the largest submission, and comes with 1.7 processors.
      # No canary: two versions would score the two sides of a duel.
      MemorySize: 3008
      # For the models.
      EphemeralStorage: { Size: 1536 }
      # A job may take three times SN17_RENDER_SECS, after the models are loaded.
      Timeout: 180
      # A job that cannot be done yet is sent to its queue again. That ends with the submission or the duel.
      RecursiveLoop: Allow
      LoggingConfig: { LogGroup: !Ref ScorerLogs }
      Environment:
        Variables:
          RUST_LOG: info,ort=warn
          SN17_BUCKET: !Ref Bucket
          SN17_SCORING_QUEUE_URL: !Ref ScoringQueue
          SN17_JUDGING_QUEUE_URL: !Ref JudgingQueue
          SN17_SHARDS: !Ref Shards
          SN17_POLICY: !Ref Policy
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_MODELS_PREFIX: models/open-7
          SN17_RENDERER: cpu
          SN17_PROVIDER: cpu
          SN17_RENDER_SECS: "40"
          SN17_JUDGE: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
          SN17_JUDGE_URL: !Ref JudgeUrl
          SN17_JUDGE_MODEL: !If [HasDefaultBedrockJudge, !FindInMap [Defaults, Bedrock, JudgeModel], !Ref JudgeModel]
          SN17_JUDGE_BEDROCK: !If [HasBedrockJudge, "true", !Ref "AWS::NoValue"]
          SN17_READS_CLIENTS_PAIRS: !If [HasClientsPairsReader, "true", !Ref "AWS::NoValue"]
          SN17_JUDGE_EXTRA_BODY: !If [HasJudgeExtraBody, !Ref JudgeExtraBody, !Ref "AWS::NoValue"]
          SN17_JUDGE_KEY_SECRET_ID: !If [HasJudgeKey, !Ref JudgeKeySecretArn, !Ref "AWS::NoValue"]
          SN17_JUDGE_CALLS_PER_MINUTE: !If [HasCallLimit, !Ref JudgeCallsPerMinute, !Ref "AWS::NoValue"]
          SN17_JUDGE_TOKENS_PER_DAY: !If
            - HasTokenLimit
            - !Ref JudgeTokensPerDay
            - !If [HasBedrockJudge, !FindInMap [Defaults, Bedrock, JudgeTokensPerDay], !Ref "AWS::NoValue"]
      Events:
        # One function for all queues, so that a duel finds the models loaded. One message at a time, so that a job that
        # kills the function costs no other one an attempt.
        Submissions:
          Type: SQS
          Properties:
            Queue: !GetAtt ScoringQueue.Arn
            BatchSize: 1
            FunctionResponseTypes: [ReportBatchItemFailures]
            ScalingConfig: { MaximumConcurrency: !Ref ScorerConcurrency }
        Pairs:
          Type: SQS
          Properties:
            Queue: !GetAtt JudgingQueue.Arn
            BatchSize: 1
            FunctionResponseTypes: [ReportBatchItemFailures]
            ScalingConfig: { MaximumConcurrency: !Ref ScorerConcurrency }
        Clients:
          Type: SQS
          Properties:
            Queue: !GetAtt ClientsScoringQueue.Arn
            BatchSize: 1
            FunctionResponseTypes: [ReportBatchItemFailures]
            ScalingConfig: { MaximumConcurrency: !Ref ScorerConcurrency }

  # A vision model can hold an execution for minutes, during which clients' results must still be scored.
  # Beside containers, clients' comparisons arrive in this queue too, and must not wait for a container that is gone.
  ScorerClientsPairs:
    Type: AWS::Lambda::EventSourceMapping
    Condition: HasClientsPairsReader
    Properties:
      FunctionName: !Ref Scorer.Alias
      EventSourceArn: !GetAtt ClientsJudgingQueue.Arn
      BatchSize: 1
      FunctionResponseTypes: [ReportBatchItemFailures]
      ScalingConfig: { MaximumConcurrency: !Ref ScorerConcurrency }

  ScorerLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasScorer
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  ScorerRole:
    Type: AWS::IAM::Role
    Condition: HasScorer
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: scorer
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Jobs
                Effect: Allow
                Action:
                  - sqs:ChangeMessageVisibility
                  - sqs:DeleteMessage
                  - sqs:GetQueueAttributes
                  - sqs:ReceiveMessage
                  - sqs:SendMessage
                Resource: [!GetAtt ScoringQueue.Arn, !GetAtt JudgingQueue.Arn, !GetAtt ClientsScoringQueue.Arn, !GetAtt ClientsJudgingQueue.Arn]
              # It opens files of strangers, so it sees no keys: duels, miners and tasks are all that it changes. A miner's
              # performance, and a result's ranking in its task's entry, are written in the same transaction.
              - Sid: Items
                Effect: Allow
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem, dynamodb:PutItem]
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["D#*", "M#*", "T#*", "Z#entry", "Z#performance", "Z#track-record"] }
              # Who is registered is public. It tells whether a task has anybody left to wait for.
              - Sid: Roster
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["X#roster"] }
              - Sid: ModelsSplatsAndPictures
                Effect: Allow
                Action: s3:GetObject
                Resource:
                  # A late object is scored against the image of a task that may be kept by then.
                  - !Sub "${Bucket.Arn}/kept/*/prompt"
                  - !Sub "${Bucket.Arn}/library/*"
                  - !Sub "${Bucket.Arn}/models/*"
                  # An original may be checked after its splat has been filed.
                  - !Sub "${Bucket.Arn}/objects/*"
                  - !Sub "${Bucket.Arn}/previews/*"
                  - !Sub "${Bucket.Arn}/prompts/*"
                  - !Sub "${Bucket.Arn}/submissions/*"
              # Without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Bucket.Arn }
              - Sid: Records
                Effect: Allow
                Action: [dynamodb:GetItem, dynamodb:PutItem]
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: ["Z#counter", "Z#health", "Z#originals", "Z#profiles", "Z#worker-note", "X#backlog-consumers"]
              # Whether a task has to end after a verdict, and why.
              - Sid: RecordsOfEndings
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#entry", "Z#generator-errors", "Z#slowdown", "Z#uptime"] }
              - Sid: PresentMiners
                Effect: Allow
                Action: dynamodb:Query
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#presence"] }
              - Sid: PreviewsAndRecords
                Effect: Allow
                Action: [s3:AbortMultipartUpload, s3:PutObject]
                Resource: [!Sub "${Bucket.Arn}/duels/*", !Sub "${Bucket.Arn}/previews/*"]
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt ScorerLogs.Arn
        - !If
          - HasTokenBudget
          - PolicyName: judge-tokens
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                # The table may also hold a part of the day's tokens as a quota.
                - Sid: Tokens
                  Effect: Allow
                  Action: [dynamodb:BatchGetItem, dynamodb:GetItem]
                  Resource: !GetAtt Table.Arn
                  Condition:
                    ForAllValues:StringLike:
                      dynamodb:LeadingKeys: ["W#746f6b656e73206f6620746865206a75646765206f6620616c6c206475656c73#*"]
          - !Ref AWS::NoValue
        - !If
          - HasJudgeKey
          - PolicyName: judge-key
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Key, Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref JudgeKeySecretArn }
          - !Ref AWS::NoValue

  JudgeModelAccess:
    Type: AWS::CloudFormation::Stack
    Condition: HasBedrockJudge
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      TemplateURL: infra/bedrock/template.yaml
      Parameters:
        Role: !Ref ScorerRole
        Models: !If [HasDefaultBedrockJudge, !FindInMap [Defaults, Bedrock, JudgeModel], !Ref JudgeModel]

  ScorerErrors:
    Type: AWS::CloudWatch::Alarm
    Condition: HasScorer
    Properties:
      AlarmDescription: scorer ends invocations with an error, or is stopped. docs/runbooks/aws.md#function-errors
      Namespace: AWS/Lambda
      MetricName: Errors
      Dimensions: [{ Name: FunctionName, Value: !Ref Scorer }]
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # A job that is put off is a new message each time, so the age of its queue says nothing.
  NoModels:
    Type: AWS::Logs::MetricFilter
    Condition: HasScorer
    Properties:
      LogGroupName: !Ref ScorerLogs
      FilterPattern: '{ $.message = "the scoring function has no models" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: ModelsMissing, MetricValue: "1", Unit: Count }

  ModelsMissing:
    Type: AWS::CloudWatch::Alarm
    Condition: HasScorer
    Properties:
      AlarmDescription: Nothing is scored; `sn17-aws deploy` uploads the models. docs/runbooks/aws.md#models-missing
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: ModelsMissing
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  GivenUp:
    Type: AWS::Logs::MetricFilter
    Condition: HasScorer
    Properties:
      LogGroupName: !Ref ScorerLogs
      FilterPattern: '{ $.message = "scoring failed for good" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: SubmissionsGivenUp, MetricValue: "1", Unit: Count }

  SubmissionsGivenUp:
    Type: AWS::CloudWatch::Alarm
    Condition: HasScorer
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
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # ---- generator: runs hosted generators, one step per invocation ----------------------------------------------------

  Generator:
    Type: AWS::Serverless::Function
    Condition: HasGenerators
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/generator/
      AutoPublishCodeSha256: !Ref Revision
      Description: Starts and polls the jobs of hosted generators, and submits their results.
      Role: !GetAtt GeneratorRole.Arn
      Architectures: [!Ref Architecture]
      # The most that a new account allows, for converting the largest mesh.
      # No canary: two versions with different generators would take turns on the same records.
      MemorySize: 3008
      # For the largest source mesh, with the archive that it came in.
      EphemeralStorage: { Size: 2048 }
      # Most steps take a fraction of a second. A download or a request to a text-to-image service can take minutes.
      Timeout: 900
      # Each step sends the message that starts the next step. The chain ends when the generator has no work.
      RecursiveLoop: Allow
      LoggingConfig: { LogGroup: !Ref GeneratorLogs }
      Environment:
        Variables:
          SN17_BUCKET: !Ref Bucket
          SN17_SCORING_QUEUE_URL: !Ref ScoringQueue
          SN17_SHARDS: !Ref Shards
          SN17_POLICY: !Ref Policy
          SN17_JUDGE_URL: !Ref JudgeUrl
          SN17_JUDGE: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_GENERATORS: !Ref Generators
          SN17_GENERATOR_KEYS_SECRET_ID: !Ref GeneratorKeysSecretArn
          SN17_GENERATORS_QUEUE_URL: !Ref GeneratorsQueue
      Events:
        Steps:
          Type: SQS
          Properties:
            Queue: !GetAtt GeneratorsQueue.Arn
            BatchSize: 1
            FunctionResponseTypes: [ReportBatchItemFailures]
            # A generator runs one step at a time, and most steps are short, so more generators than this can share them.
            ScalingConfig: { MaximumConcurrency: !Ref GeneratorConcurrency }

  GeneratorLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasGenerators
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  GeneratorRole:
    Type: AWS::IAM::Role
    Condition: HasGenerators
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: generator
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # As for miner. The table holds only keyed hashes of API keys, and this role cannot read their secret.
              - Sid: Items
                Effect: Allow
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem, dynamodb:PutItem]
                Resource: !GetAtt Table.Arn
              - Sid: GeneratorsAndMiners
                Effect: Allow
                Action: dynamodb:Query
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#entry", "Z#generator", "Z#member", "Z#presence"] }
              - Sid: OpenTasks
                Effect: Allow
                Action: dynamodb:Query
                Resource: !Sub "${Table.Arn}/index/open"
              # Its paid files, its submissions, and the copies in the library that a late source mesh needs.
              - Sid: Results
                Effect: Allow
                Action: [s3:AbortMultipartUpload, s3:DeleteObject, s3:GetObject, s3:PutObject]
                Resource:
                  - !Sub "${Bucket.Arn}/generators/*"
                  - !Sub "${Bucket.Arn}/kept/*"
                  - !Sub "${Bucket.Arn}/objects/*"
                  - !Sub "${Bucket.Arn}/previews/*"
                  - !Sub "${Bucket.Arn}/submissions/*"
              - Sid: PresetsAndImages
                Effect: Allow
                Action: s3:GetObject
                Resource: [!Sub "${Bucket.Arn}/generator-presets/*", !Sub "${Bucket.Arn}/prompts/*"]
              # Without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Bucket.Arn }
              - Sid: Scoring
                Effect: Allow
                Action: [sqs:GetQueueAttributes, sqs:SendMessage]
                Resource: !GetAtt ScoringQueue.Arn
              - { Sid: ClientsBacklog, Effect: Allow, Action: sqs:GetQueueAttributes, Resource: !GetAtt ClientsScoringQueue.Arn }
              - Sid: Steps
                Effect: Allow
                Action:
                  - sqs:ChangeMessageVisibility
                  - sqs:DeleteMessage
                  - sqs:GetQueueAttributes
                  - sqs:ReceiveMessage
                  - sqs:SendMessage
                Resource: !GetAtt GeneratorsQueue.Arn
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt GeneratorLogs.Arn
        - !If
          - HasGeneratorKeys
          - PolicyName: generator-keys
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Keys, Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref GeneratorKeysSecretArn }
          - !Ref AWS::NoValue

  GeneratorErrors:
    Type: AWS::CloudWatch::Alarm
    Condition: HasGenerators
    Properties:
      AlarmDescription: generator ends invocations with an error, or is stopped. docs/runbooks/aws.md#function-errors
      Namespace: AWS/Lambda
      MetricName: Errors
      Dimensions: [{ Name: FunctionName, Value: !Ref Generator }]
      Statistic: Sum
      Period: 300
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # Each step logs this field while its generator's pause needs a person. Such a generator takes a step every few minutes.
  GeneratorPauses:
    Type: AWS::Logs::MetricFilter
    Condition: HasGenerators
    Properties:
      LogGroupName: !Ref GeneratorLogs
      FilterPattern: '{ $.needs_operator = "*" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: GeneratorNeedsOperator, MetricValue: "1", Unit: Count }

  GeneratorNeedsOperator:
    Type: AWS::CloudWatch::Alarm
    Condition: HasGenerators
    Properties:
      AlarmDescription: >-
        A hosted generator stays paused until you act, for example on its key or credit. `sn17 miners list` shows the cause.
        docs/runbooks/aws.md#generator-needs-operator
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: GeneratorNeedsOperator
      Statistic: Sum
      Period: 300
      # A single 403, or a short outage of Secrets Manager, looks like a rejected key.
      EvaluationPeriods: 4
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # ---- prompts: generates text and image prompts ---------------------------------------------------------------------

  Prompts:
    Type: AWS::Serverless::Function
    Condition: HasPrompts
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/generator/
      AutoPublishCodeSha256: !Ref Revision
      Description: Has models write text prompts and generate image prompts, within daily budgets.
      Role: !GetAtt PromptsRole.Arn
      Architectures: [!Ref Architecture]
      # It mostly waits for the models, and decodes one image at a time. No canary, because no request depends on it.
      MemorySize: 512
      # A run starts requests for 45 s, and each call may take twice SN17_PROMPT_TIMEOUT_SECS.
      Timeout: 300
      LoggingConfig: { LogGroup: !Ref PromptsLogs }
      Environment:
        Variables:
          SN17_FUNCTION: prompts
          SN17_BUCKET: !Ref Bucket
          SN17_SCORING_QUEUE_URL: !Ref ScoringQueue
          SN17_SHARDS: !Ref Shards
          SN17_POLICY: !Ref Policy
          SN17_REFUSED_WORDS: !Ref RefusedWords
          SN17_JUDGE_URL: !Ref JudgeUrl
          SN17_JUDGE: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_BEDROCK: !Ref Bedrock
          SN17_PROMPT_MODELS: !If
            - NamesPromptModels
            - !Ref PromptModels
            - !If [HasBedrock, !FindInMap [Defaults, Bedrock, PromptModels], none]
          SN17_PROMPT_IMAGE_MODEL: !If
            - NamesPromptImageModel
            - !Ref PromptImageModel
            - !If [HasBedrock, !FindInMap [Defaults, Bedrock, PromptImageModel], none]
          SN17_PROMPT_TOKENS_PER_DAY: !Ref PromptTokensPerDay
          SN17_PROMPT_IMAGES_PER_DAY: !Ref PromptImagesPerDay
          SN17_PROMPT_TIMEOUT_SECS: "120"
          SN17_PROMPT_KEYS_SECRET_ID: !If [HasPromptKeys, !Ref PromptKeysSecretArn, !Ref "AWS::NoValue"]
          SN17_MODERATION_URL: !If [HasModeration, !Ref ModerationUrl, !Ref "AWS::NoValue"]
          SN17_MODERATION_KEY_SECRET_ID: !If [HasModeration, !Ref ModerationKeySecretArn, !Ref "AWS::NoValue"]
          SN17_MODERATION_MODEL: !If [HasModeration, !Ref ModerationModel, !Ref "AWS::NoValue"]
          SN17_MODERATION_EXTRA_BODY: !If [HasModerationExtraBody, !Ref ModerationExtraBody, !Ref "AWS::NoValue"]
          SN17_MODERATION_TIMEOUT_SECS: !If [HasModeration, !Ref ModerationTimeoutSecs, !Ref "AWS::NoValue"]
          SN17_MODERATION_TEXT_ONLY: !If [HasModeration, !Ref ModerationTextOnly, !Ref "AWS::NoValue"]
          SN17_MODERATION_OPTIONAL: !If [HasModeration, !Ref ModerationOptional, !Ref "AWS::NoValue"]
      EventInvokeConfig: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 }
      Events:
        EveryMinute:
          Type: ScheduleV2
          Properties:
            Name: !Sub "${AWS::StackName}-prompts"
            ScheduleExpression: rate(1 minute)
            RoleArn: !GetAtt PromptsScheduleRole.Arn
            RetryPolicy: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 }

  PromptsLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasPrompts
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  PromptsRole:
    Type: AWS::IAM::Role
    Condition: HasPrompts
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: prompts
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: CollectorAndBudgets
                Effect: Allow
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem, dynamodb:PutItem]
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike:
                    dynamodb:LeadingKeys: ["X#prompts", "Z#counter", "Z#generated-images", "Z#prompt-models"]
              # It spends nothing during a pause, or on images that no miner would get.
              - Sid: ActiveMiners
                Effect: Allow
                Action: [dynamodb:BatchGetItem, dynamodb:GetItem]
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["M#*", "X#roster", "Z#switches"] }
              - Sid: Prompts
                Effect: Allow
                Action: [s3:DeleteObject, s3:GetObject, s3:PutObject]
                Resource: !Sub "${Bucket.Arn}/prompts/*"
              # The operator's text prompts can be the subjects of images.
              - { Sid: Library, Effect: Allow, Action: s3:GetObject, Resource: !Sub "${Bucket.Arn}/library/*" }
              # Without it S3 answers 403 for a blob that is not there.
              - { Sid: MissingBlobs, Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Bucket.Arn }
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt PromptsLogs.Arn
        - !If
          - HasPromptKeys
          - PolicyName: prompt-keys
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Keys, Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref PromptKeysSecretArn }
          - !Ref AWS::NoValue
        - !If
          - HasModerationKey
          - PolicyName: moderation-key
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                - { Sid: Key, Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref ModerationKeySecretArn }
          - !Ref AWS::NoValue

  PromptModelAccess:
    Type: AWS::CloudFormation::Stack
    Condition: HasBedrock
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      TemplateURL: infra/bedrock/template.yaml
      Parameters:
        Role: !Ref PromptsRole
        Models: !Join
          - ","
          - - !If [NamesPromptModels, !Ref PromptModels, !FindInMap [Defaults, Bedrock, PromptModels]]
            - !If [NamesPromptImageModel, !Ref PromptImageModel, !FindInMap [Defaults, Bedrock, PromptImageModel]]

  PromptsScheduleRole:
    Type: AWS::IAM::Role
    Condition: HasPrompts
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: { Service: scheduler.amazonaws.com }
            Action: sts:AssumeRole
            Condition: { StringEquals: { "aws:SourceAccount": !Ref "AWS::AccountId" } }
      Policies:
        - PolicyName: invoke-prompts
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: lambda:InvokeFunction, Resource: !Ref Prompts.Alias }

  # ---- chain: who is registered, where nodes are named ---------------------------------------------------------------

  Chain:
    Type: AWS::Serverless::Function
    Condition: HasChain
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/chain/
      AutoPublishCodeSha256: !Ref Revision
      Description: Asks the chain who is registered.
      Role: !GetAtt ChainRole.Arn
      Architectures: [!Ref Architecture]
      # As for a timer: 100 KB of neurons, and a few hundred small reads of the table. No canary, because the five minutes
      # of one would see one invocation at most.
      MemorySize: 256
      # A node that hangs is given up after 20 s and asked again once, so three of them take two minutes; to register 256
      # miners takes seconds.
      Timeout: 180
      LoggingConfig: { LogGroup: !Ref ChainLogs }
      Environment:
        Variables:
          SN17_BUCKET: !Ref Bucket
          SN17_SHARDS: !Ref Shards
          SN17_POLICY: !Ref Policy
          SN17_JUDGE_URL: !Ref JudgeUrl
          SN17_JUDGE: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_SUBTENSOR: !Ref Subtensor
          SN17_NETUID: !Ref Netuid
          SN17_SPEC_VERSIONS: !Ref SpecVersions
      # After one minute and after two more; then the next turn of the schedule is near. So nothing needs dead letters:
      # what tells people is that no invocation has succeeded for long.
      EventInvokeConfig: { MaximumRetryAttempts: 2, MaximumEventAgeInSeconds: 600 }
      Events:
        EveryTenMinutes:
          Type: ScheduleV2
          Properties:
            Name: !Sub "${AWS::StackName}-every-ten-minutes"
            # As often as the original asks.
            ScheduleExpression: rate(10 minutes)
            RoleArn: !GetAtt ChainScheduleRole.Arn
            RetryPolicy: { MaximumRetryAttempts: 2, MaximumEventAgeInSeconds: 300 }

  ChainLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasChain
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  ChainRole:
    Type: AWS::IAM::Role
    Condition: HasChain
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: chain
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Items
                Effect: Allow
                # A miner that leaves the subnet loses its session.
                Action: [dynamodb:BatchGetItem, dynamodb:DeleteItem, dynamodb:GetItem, dynamodb:PutItem]
                Resource: !GetAtt Table.Arn
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt ChainLogs.Arn

  ChainScheduleRole:
    Type: AWS::IAM::Role
    Condition: HasChain
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: { Service: scheduler.amazonaws.com }
            Action: sts:AssumeRole
            Condition: { StringEquals: { "aws:SourceAccount": !Ref "AWS::AccountId" } }
      Policies:
        - PolicyName: invoke-chain
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: lambda:InvokeFunction, Resource: !Ref Chain.Alias }

  OldWeights:
    Type: AWS::Logs::MetricFilter
    Condition: HasChain
    Properties:
      LogGroupName: !Ref ChainLogs
      FilterPattern: '{ $.message = "the weights on the chain are old" }'
      MetricTransformations:
        - { MetricNamespace: !Sub "sn17/${AWS::StackName}", MetricName: WeightsOld, MetricValue: "1", Unit: Count }

  # It watches the chain, and so also weights that another machine sets.
  WeightsOld:
    Type: AWS::CloudWatch::Alarm
    Condition: HasChain
    Properties:
      AlarmDescription: The chain has applied none of our weights for too long. docs/runbooks/aws.md#weights-old
      Namespace: !Sub "sn17/${AWS::StackName}"
      MetricName: WeightsOld
      Statistic: Sum
      Period: 1800
      EvaluationPeriods: 1
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # ---- weights: pays the miners, where the hotkey is in a secret -----------------------------------------------------

  Weights:
    Type: AWS::Serverless::Function
    Condition: HasWeights
    Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }
    Properties:
      CodeUri: target/lambda/weights/
      AutoPublishCodeSha256: !Ref Revision
      Description: Sets the leaderboard's weights on the chain.
      Role: !GetAtt WeightsRole.Arn
      Architectures: [!Ref Architecture]
      # No canary, as for chain. It asks the same nodes, and then sends to them.
      MemorySize: 256
      Timeout: 300
      LoggingConfig: { LogGroup: !Ref WeightsLogs }
      Environment:
        Variables:
          SN17_BUCKET: !Ref Bucket
          SN17_VALIDATOR_HOTKEY: !Ref ValidatorHotkey
          SN17_SUBTENSOR: !Ref Subtensor
          SN17_NETUID: !Ref Netuid
          SN17_SPEC_VERSIONS: !Ref SpecVersions
          SN17_HOTKEY_SECRET_ID: !Ref WeightsHotkeySecretArn
          SN17_VERSION_KEY: !Ref WeightsVersionKey
          SN17_FOLLOW_COLLECTOR: !If [HasCollector, !Ref CollectorUrl, !Ref "AWS::NoValue"]
      EventInvokeConfig: { MaximumRetryAttempts: 2, MaximumEventAgeInSeconds: 1800 }
      Events:
        EveryHour:
          Type: ScheduleV2
          Properties:
            Name: !Sub "${AWS::StackName}-weights"
            # Once in each epoch of 360 blocks, which lasts 72 minutes.
            ScheduleExpression: rate(60 minutes)
            RoleArn: !GetAtt WeightsScheduleRole.Arn
            RetryPolicy: { MaximumRetryAttempts: 2, MaximumEventAgeInSeconds: 300 }

  WeightsLogs:
    Type: AWS::Logs::LogGroup
    Condition: HasWeights
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties: { RetentionInDays: !Ref LogRetentionDays }

  WeightsRole:
    Type: AWS::IAM::Role
    Condition: HasWeights
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: weights
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Leaderboard
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt Table.Arn
                Condition:
                  ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["X#leaderboard", "Z#switches"] }
              - { Sid: Hotkey, Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref WeightsHotkeySecretArn }
              - Sid: Logs
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt WeightsLogs.Arn
        - !If
          - HasCollector
          - PolicyName: collector-requests
            PolicyDocument:
              Version: "2012-10-17"
              Statement:
                # It signs the requests that the sweeper sends to the collector.
                - Sid: SignedRequests
                  Effect: Allow
                  Action: [dynamodb:GetItem, dynamodb:PutItem]
                  Resource: !GetAtt Table.Arn
                  Condition:
                    ForAllValues:StringLike: { "dynamodb:LeadingKeys": ["Z#collector-requests"] }
          - !Ref AWS::NoValue

  WeightsScheduleRole:
    Type: AWS::IAM::Role
    Condition: HasWeights
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: { Service: scheduler.amazonaws.com }
            Action: sts:AssumeRole
            Condition: { StringEquals: { "aws:SourceAccount": !Ref "AWS::AccountId" } }
      Policies:
        - PolicyName: invoke-weights
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: lambda:InvokeFunction, Resource: !Ref Weights.Alias }

  # ---- Deployments ---------------------------------------------------------------------------------------------------

  # In place of AWS's managed policy for CodeDeploy, which may change every alias of the account. Used in prod.
  DeploymentRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Principal: { Service: codedeploy.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        - PolicyName: shift-traffic
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: Aliases
                Effect: Allow
                Action: [lambda:GetAlias, lambda:GetProvisionedConcurrencyConfig, lambda:UpdateAlias]
                Resource:
                  - !GetAtt Gateway.Arn
                  - !Sub "${Gateway.Arn}:live"
                  - !GetAtt Miner.Arn
                  - !Sub "${Miner.Arn}:live"
                  - !GetAtt Dispatch.Arn
                  - !Sub "${Dispatch.Arn}:live"
                  - !GetAtt Sweeper.Arn
                  - !Sub "${Sweeper.Arn}:live"
              # As in the managed policy: who may read single alarms alone is refused where a call asks for composite ones
              # too (DescribeAlarms, CloudWatch API reference), and CodeDeploy does not say how it asks.
              - { Sid: RollBack, Effect: Allow, Action: cloudwatch:DescribeAlarms, Resource: "*" }

  # ---- Alarms that also roll a deployment back; the others are in infra/observability --------------------------------

  GatewayErrors:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: gateway ends invocations with an error. docs/runbooks/aws.md#function-errors
      Namespace: AWS/Lambda
      MetricName: Errors
      Dimensions: [{ Name: FunctionName, Value: !Ref Gateway }, { Name: Resource, Value: !Sub "${Gateway}:live" }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 3
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  Gateway5xx:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: gateway responds with 5xx. docs/runbooks/aws.md#5xx
      Namespace: AWS/Lambda
      MetricName: Url5xxCount
      Dimensions: [{ Name: FunctionName, Value: !Ref Gateway }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 5
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  MinerErrors:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: miner ends invocations with an error. docs/runbooks/aws.md#function-errors
      Namespace: AWS/Lambda
      MetricName: Errors
      Dimensions: [{ Name: FunctionName, Value: !Ref Miner }, { Name: Resource, Value: !Sub "${Miner}:live" }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 3
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  Miner5xx:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: miner responds with 5xx. docs/runbooks/aws.md#5xx
      Namespace: AWS/Lambda
      MetricName: Url5xxCount
      Dimensions: [{ Name: FunctionName, Value: !Ref Miner }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 5
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  DispatchErrors:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: dispatch ends invocations with an error. docs/runbooks/aws.md#function-errors
      Namespace: AWS/Lambda
      MetricName: Errors
      Dimensions: [{ Name: FunctionName, Value: !Ref Dispatch }, { Name: Resource, Value: !Sub "${Dispatch}:live" }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 3
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  SweeperErrors:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: sweeper ends invocations with an error. docs/runbooks/aws.md#function-errors
      Namespace: AWS/Lambda
      MetricName: Errors
      Dimensions: [{ Name: FunctionName, Value: !Ref Sweeper }, { Name: Resource, Value: !Sub "${Sweeper}:live" }]
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      # The schedule alone invokes it once a minute, so fewer would never be reached.
      Threshold: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  Alarms:
    Type: AWS::SNS::Topic
    Properties: { DisplayName: !Sub "sn17 ${Stage}" }

  AlarmsToEmail:
    Type: AWS::SNS::Subscription
    Condition: HasAlarmEmail
    Properties: { TopicArn: !Ref Alarms, Protocol: email, Endpoint: !Ref AlarmEmail }

  # Nested, since a type that a region lacks may fail a template even under a false condition.
  BudgetStack:
    Type: AWS::CloudFormation::Stack
    Condition: HasBudget
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      TemplateURL: infra/budget/template.yaml
      Parameters: { AlarmEmail: !Ref AlarmEmail, MonthlyBudget: !Ref MonthlyBudget }

  Observability:
    Type: AWS::CloudFormation::Stack
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      TemplateURL: infra/observability/template.yaml
      Parameters:
        Stage: !Ref Stage
        DashboardName: !Sub "${AWS::StackName}-${AWS::Region}"
        AlarmTopic: !Ref Alarms
        Table: !Ref Table
        ScoringQueue: !GetAtt ScoringQueue.QueueName
        ScoringDeadLetters: !GetAtt ScoringDeadLetters.QueueName
        TimersQueue: !GetAtt TimersQueue.QueueName
        TimersDeadLetters: !GetAtt TimersDeadLetters.QueueName
        JudgingQueue: !GetAtt JudgingQueue.QueueName
        JudgingDeadLetters: !GetAtt JudgingDeadLetters.QueueName
        DispatchFailures: !GetAtt DispatchFailures.QueueName
        Gateway: !Ref Gateway
        Miner: !Ref Miner
        Dispatch: !Ref Dispatch
        Sweeper: !Ref Sweeper
        Chain: !If [HasChain, !Ref Chain, ""]
        Scorer: !If [HasScorer, !Ref Scorer, ""]
        LogGroups: !Join
          - ""
          - - !Sub "${GatewayLogs},${MinerLogs},${DispatchLogs},${SweeperLogs}"
            - !If [HasChain, !Sub ",${ChainLogs}", ""]
            - !If [HasWeights, !Sub ",${WeightsLogs}", ""]
            - !If [HasScorer, !Sub ",${ScorerLogs}", ""]
            - !If [HasGenerators, !Sub ",${GeneratorLogs}", ""]
            - !If [HasPrompts, !Sub ",${PromptsLogs}", ""]
            - !If [HasWorker, !Sub ",${WorkerStack.Outputs.LogGroup}", ""]
            - !If [HasJudge, !Sub ",${JudgeStack.Outputs.LogGroup}", ""]

  # ---- One host name for both function URLs --------------------------------------------------------------------------

  Distribution:
    Type: AWS::CloudFront::Distribution
    Properties:
      DistributionConfig:
        Enabled: true
        Comment: !Sub "${AWS::StackName}: the network's routes"
        HttpVersion: http2and3
        IPV6Enabled: true
        Aliases: !If [HasDomains, !Split [",", !Ref Domains], !Ref "AWS::NoValue"]
        ViewerCertificate: !If
          - HasDomains
          - { AcmCertificateArn: !Ref CertificateArn, SslSupportMethod: sni-only, MinimumProtocolVersion: TLSv1.2_2021 }
          - !Ref "AWS::NoValue"
        WebACLId: !If [HasWebAcl, !Ref WebAclArn, !Ref "AWS::NoValue"]
        Origins:
          - Id: gateway
            DomainName: !Select [2, !Split ["/", !GetAtt GatewayUrl.FunctionUrl]]
            CustomOriginConfig:
              OriginProtocolPolicy: https-only
              OriginSSLProtocols: [TLSv1.2]
              # Counts until the first byte and between two, not the whole answer. A conversion sends nothing until it is
              # done, which takes seconds.
              OriginReadTimeout: 30
              OriginKeepaliveTimeout: 60
            OriginCustomHeaders:
              - { HeaderName: x-sn17-front, HeaderValue: !Sub "{{resolve:secretsmanager:${FrontSecret}}}" }
          - Id: miner
            DomainName: !Select [2, !Split ["/", !GetAtt MinerUrl.FunctionUrl]]
            CustomOriginConfig:
              OriginProtocolPolicy: https-only
              OriginSSLProtocols: [TLSv1.2]
              # SubmitResults waits up to 25 s for its verdict, and its upload comes before that.
              OriginReadTimeout: 60
              OriginKeepaliveTimeout: 60
            OriginCustomHeaders:
              - { HeaderName: x-sn17-front, HeaderValue: !Sub "{{resolve:secretsmanager:${FrontSecret}}}" }
        DefaultCacheBehavior:
          TargetOriginId: gateway
          # Miners and the original's clients speak plain HTTP.
          ViewerProtocolPolicy: allow-all
          AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
          # AWS's managed policies CachingDisabled and AllViewerExceptHostHeader: a function URL knows its own name only.
          CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
          OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
          FunctionAssociations:
            - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
        # CloudFront keeps errors for 10 s whatever the cache policy says, and would tell one caller what another one did wrong
        # (Developer Guide, "Control how long CloudFront caches errors"). These are all statuses that it can be told.
        CustomErrorResponses:
          - { ErrorCode: 400, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 403, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 404, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 405, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 414, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 500, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 501, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 502, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 503, ErrorCachingMinTTL: 0 }
          - { ErrorCode: 504, ErrorCachingMinTTL: 0 }
        CacheBehaviors:
          # The page's files. Only the path and Accept-Encoding reach the function, so nothing private comes back.
          - PathPattern: /assets/*
            TargetOriginId: gateway
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS]
            CachePolicyId: !Ref PageFiles
            Compress: true
          # Shared pages, the gallery and the standings, which are the same for everybody.
          - PathPattern: /s/*
            TargetOriginId: gateway
            Compress: true
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: !Ref PublicPages
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /duels*
            TargetOriginId: gateway
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: !Ref PublicPages
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /leaderboard*
            TargetOriginId: gateway
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: !Ref PublicPages
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /oembed
            TargetOriginId: gateway
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: !Ref PublicPages
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          # Others could read an admin key that is sent in the clear.
          - PathPattern: /admin/*
            TargetOriginId: gateway
            ViewerProtocolPolicy: https-only
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /PullTask
            TargetOriginId: miner
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /SubmitResults
            TargetOriginId: miner
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /GetVersion
            TargetOriginId: miner
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /PullView
            TargetOriginId: miner
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /SubmitImage
            TargetOriginId: miner
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }
          - PathPattern: /PullVerdicts
            TargetOriginId: miner
            ViewerProtocolPolicy: allow-all
            AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
            CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad
            OriginRequestPolicyId: b689b0a8-53d0-40ab-baf2-68738e2966ac
            FunctionAssociations:
              - { EventType: viewer-request, FunctionARN: !GetAtt BodyLimit.FunctionARN }

  # Keeps what says that it may be kept, and nothing else. AWS's managed policies either keep everything for a second at
  # least, or pass on the viewer's Host, which a function URL does not know.
  PageFiles:
    Type: AWS::CloudFront::CachePolicy
    Properties:
      CachePolicyConfig:
        Name: !Sub "${AWS::StackName}-page-files-${AWS::Region}"
        MinTTL: 0
        DefaultTTL: 0
        MaxTTL: 31536000
        ParametersInCacheKeyAndForwardedToOrigin:
          EnableAcceptEncodingGzip: true
          CookiesConfig: { CookieBehavior: none }
          HeadersConfig: { HeaderBehavior: none }
          QueryStringsConfig: { QueryStringBehavior: none }

  # For a minute at most, so that a page that is taken down is soon gone. Links in pages depend on these headers.
  PublicPages:
    Type: AWS::CloudFront::CachePolicy
    Properties:
      CachePolicyConfig:
        Name: !Sub "${AWS::StackName}-public-pages-${AWS::Region}"
        MinTTL: 0
        DefaultTTL: 0
        MaxTTL: 60
        ParametersInCacheKeyAndForwardedToOrigin:
          EnableAcceptEncodingGzip: true
          CookiesConfig: { CookieBehavior: none }
          HeadersConfig:
            HeaderBehavior: whitelist
            Headers: [forwarded, x-forwarded-host, x-forwarded-port, x-sn17-host]
          QueryStringsConfig: { QueryStringBehavior: all }

  # Lambda refuses a body above 6 MiB in words that help nobody. This says so first, and who takes it.
  BodyLimit:
    Type: AWS::CloudFront::Function
    Properties:
      Name: !Sub "${AWS::StackName}-body-limit-${AWS::Region}"
      AutoPublish: true
      FunctionConfig: { Comment: Refuses bodies that Lambda cannot take, Runtime: cloudfront-js-2.0 }
      FunctionCode: !Sub |
        // 6 MiB of invocation payload, of which 64 KiB are left for headers and the envelope.
        const BYTES_MAX = 6225920;
        const EDGE = '${EdgeUrl}';

        function handler(event) {
          const request = event.request;
          // A function URL gets its own name as host.
          request.headers['x-sn17-host'] = { value: request.headers.host.value };
          const length = request.headers['content-length'];
          // A form is in that payload in base64, four bytes for three.
          const type = request.headers['content-type'];
          const isForm = type && /^multipart\//i.test(type.value);
          const bytesMax = isForm ? BYTES_MAX / 4 * 3 : BYTES_MAX;
          if (!length || Number(length.value) <= bytesMax) {
            return request;
          }
          let message = 'body is larger than ' + bytesMax + ' bytes';
          // An edge forwards photos to this stack.
          if (request.uri === '/v1/tasks' || (isForm && request.uri === '/add_task')) {
            message += '; scale the image down, or send its URL to /v1/tasks';
          } else if (EDGE) {
            message += '; ' + EDGE + ' accepts larger requests';
          }
          const headers = { 'content-type': { value: 'text/plain; charset=utf-8' } };
          // Miners' routes are in camel case.
          if (/^\/[A-Z]/.test(request.uri)) {
            headers['content-type'].value = 'application/json';
            message = JSON.stringify({ message: message });
          } else {
            headers['access-control-allow-origin'] = { value: '*' };
          }
          if (/^\/+v1\//.test(request.uri)) {
            headers['content-type'].value = 'application/problem+json';
            message = JSON.stringify({ type: '/problems/too-large', title: 'The request is too large', status: 413, detail: message });
          }
          return { statusCode: 413, statusDescription: 'Payload Too Large', headers: headers, body: { encoding: 'text', data: message } };
        }

  # ---- Containers that score -----------------------------------------------------------------------------------------

  WorkerStack:
    Type: AWS::CloudFormation::Stack
    Condition: HasWorker
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      TemplateURL: infra/gpu/template.yaml
      Parameters:
        Stage: !Ref Stage
        Worker: !If [IsGpu, GPU, CPU]
        OpenModelsOnly: !If [HasScorer, "true", "false"]
        WorkerImage: !Ref WorkerImage
        WorkerMin: !Ref WorkerMin
        WorkerMax: !Ref WorkerMax
        WorkerInstanceTypes: !Ref WorkerInstanceTypes
        Spot: !Ref Spot
        StackMetrics: !Sub "sn17/${AWS::StackName}"
        LogRetentionDays: !Ref LogRetentionDays
        AlarmTopic: !Ref Alarms
        Table: !Ref Table
        TableArn: !GetAtt Table.Arn
        Bucket: !Ref Bucket
        ScoringQueueUrl: !Ref ScoringQueue
        ScoringQueueArn: !GetAtt ScoringQueue.Arn
        ScoringQueueName: !GetAtt ScoringQueue.QueueName
        JudgingQueueUrl: !Ref JudgingQueue
        JudgingQueueArn: !GetAtt JudgingQueue.Arn
        Judge: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
        JudgeUrl: !Ref JudgeUrl
        Shards: !Ref Shards
        Policy: !Ref Policy
        ValidatorHotkey: !Ref ValidatorHotkey

  # ---- Containers that ask a vision model ----------------------------------------------------------------------------

  JudgeStack:
    Type: AWS::CloudFormation::Stack
    Condition: HasJudge
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      TemplateURL: infra/judge/template.yaml
      Parameters:
        Stage: !Ref Stage
        JudgeUrl: !Ref JudgeUrl
        JudgeModel: !Ref JudgeModel
        JudgeExtraBody: !Ref JudgeExtraBody
        JudgeKeySecretArn: !Ref JudgeKeySecretArn
        JudgeImage: !Ref JudgeImage
        JudgeMax: !Ref JudgeMax
        JudgeCallsPerMinute: !Ref JudgeCallsPerMinute
        JudgeTokensPerDay: !Ref JudgeTokensPerDay
        LogRetentionDays: !Ref LogRetentionDays
        AlarmTopic: !Ref Alarms
        Cluster: !GetAtt WorkerStack.Outputs.Cluster
        SubnetA: !GetAtt WorkerStack.Outputs.SubnetA
        SubnetB: !GetAtt WorkerStack.Outputs.SubnetB
        SecurityGroup: !GetAtt WorkerStack.Outputs.SecurityGroup
        Table: !Ref Table
        TableArn: !GetAtt Table.Arn
        Bucket: !Ref Bucket
        JudgingQueueUrl: !Ref JudgingQueue
        JudgingQueueArn: !GetAtt JudgingQueue.Arn
        JudgingQueueName: !GetAtt JudgingQueue.QueueName
        Shards: !Ref Shards
        Policy: !Ref Policy
        ValidatorHotkey: !Ref ValidatorHotkey

Outputs:
  Url:
    Description: The network's URL, for clients, miners and operators alike; plain HTTP works too.
    Value: !Sub "https://${Distribution.DomainName}"
  GatewayFunctionUrl:
    Description: Where the distribution reaches gateway, which rejects all other callers.
    Value: !GetAtt GatewayUrl.FunctionUrl
  MinerFunctionUrl:
    Description: Where the distribution reaches miner, which rejects all other callers.
    Value: !GetAtt MinerUrl.FunctionUrl
  TableName:
    Description: The table.
    Value: !Ref Table
  BucketName:
    Description: The bucket of blobs.
    Value: !Ref Bucket
  ModelsUri:
    Description: Where the scoring function expects the files that `sn17 models get --to DIR` writes.
    Value: !Sub "s3://${Bucket}/models/open-7/"
  Scoring:
    Description: What scores - Lambda, CPU, GPU or none.
    Value: !If [HasOnlyScorer, Lambda, !If [IsGpu, GPU, !If [HasWorker, CPU, none]]]
  Judge:
    Description: Who judges duels - built-in, model or none. An edge takes it as SN17_JUDGE.
    Value: !If [HasJudgeModel, model, !If [HasBuiltInJudge, built-in, none]]
  ScoringQueueUrl:
    Description: The queue that workers take submissions from.
    Value: !Ref ScoringQueue
  ScoringDeadLettersUrl:
    Description: Submissions that could not be scored.
    Value: !Ref ScoringDeadLetters
  TimersQueueUrl:
    Description: The queue of timers.
    Value: !Ref TimersQueue
  JudgingQueueUrl:
    Description: The queue of results to compare.
    Value: !Ref JudgingQueue
  GeneratorsQueueUrl:
    Condition: HasGenerators
    Description: The queue of the hosted generators. The message {} wakes them all.
    Value: !Ref GeneratorsQueue
  AdminKeySecretArn:
    Description: "The secret whose text is the admin key: aws secretsmanager get-secret-value --secret-id …"
    Value: !GetAtt AdminKeySecret.Id
  AlarmTopicArn:
    Description: Where alarms are published.
    Value: !Ref Alarms
