AWSTemplateFormatVersion: "2010-09-09"
Description: >-
  Lets one role of sn17 invoke the chosen models on Amazon Bedrock, and no others. Part of template.yaml.

Parameters:
  Role:
    Type: String
    Description: The name of the role.
  Models:
    Type: String
    AllowedPattern: ^[A-Za-z0-9@./:_,-]+$
    Description: Ids of foundation models or inference profiles, separated by commas. Any other entry allows nothing.

Resources:
  # CloudFormation has no loops, so Join puts the start of an ARN before each id, and Split makes a list of the result. Join takes
  # only a literal delimiter, so the partition is fixed (I3042), and the region and the account are stars.
  Access:
    Type: AWS::IAM::Policy
    Metadata: { cfn-lint: { config: { ignore_checks: [I3042] } } }
    Properties:
      Roles: [!Ref Role]
      PolicyName: bedrock-models
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Sid: FoundationModels
            Effect: Allow
            Action: bedrock:InvokeModel
            Resource: !Split
              - ","
              - !Sub
                - "arn:aws:bedrock:*::foundation-model/${List}"
                - List: !Join [",arn:aws:bedrock:*::foundation-model/", !Split [",", !Ref Models]]
          - Sid: InferenceProfiles
            Effect: Allow
            Action: bedrock:InvokeModel
            Resource: !Split
              - ","
              - !Sub
                - "arn:aws:bedrock:*:*:inference-profile/${List}"
                - List: !Join [",arn:aws:bedrock:*:*:inference-profile/", !Split [",", !Ref Models]]
          # A call through a profile is also checked against the profile's model, whose id the template cannot derive.
          - Sid: ModelsOfTheProfiles
            Effect: Allow
            Action: bedrock:InvokeModel
            Resource: arn:aws:bedrock:*::foundation-model/*
            Condition:
              StringLike:
                bedrock:InferenceProfileArn: !Split
                  - ","
                  - !Sub
                    - "arn:aws:bedrock:*:*:inference-profile/${List}"
                    - List: !Join [",arn:aws:bedrock:*:*:inference-profile/", !Split [",", !Ref Models]]
