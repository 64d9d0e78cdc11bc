AWSTemplateFormatVersion: "2010-09-09"
Description: >-
  Who the edges of sn17 are to AWS. Cloudflare Workers and Spin have no roles of their own, so each has a user without a
  password, who may serve tasks and miners from the network's table and bucket, and nothing else.

# `sn17-aws deploy --edge` deploys this. By hand, with the outputs TableName and BucketName of the network's stack:
#
#   aws cloudformation deploy --stack-name sn17-edge --template-file infra/edge/template.yaml \
#     --capabilities CAPABILITY_IAM --parameter-overrides Table=TABLE_NAME Bucket=BUCKET_NAME
#
# Access keys are made afterwards and never pass through a template, whose outputs and events many may read:
#
#   aws iam create-access-key --user-name "$(aws cloudformation describe-stacks --stack-name sn17-edge \
#     --query "Stacks[0].Outputs[?OutputKey=='WorkerUser'].OutputValue" --output text)"
#
# docs/operators/edges.md says where they go and how they are changed.

Parameters:
  Table:
    Type: String
    Description: Name of the table, the output TableName of the network's stack.
  Bucket:
    Type: String
    Description: Name of the bucket, its output BucketName.

Resources:
  # A user each, so that the keys of one can be taken away without the other, and CloudTrail tells them apart.

  Worker:
    Type: AWS::IAM::User
    Properties: { ManagedPolicyArns: [!Ref EdgePolicy] }

  Spin:
    Type: AWS::IAM::User
    Properties: { ManagedPolicyArns: [!Ref EdgePolicy] }

  # No queues, since effects leave by the table's stream; no secrets, since the platforms keep their own.
  # It is attached to each user, since an AWS project may create no group.
  EdgePolicy:
    Type: AWS::IAM::ManagedPolicy
    Properties:
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Sid: Reads
            Effect: Allow
            Action: [dynamodb:BatchGetItem, dynamodb:GetItem]
            Resource: !Sub "arn:${AWS::Partition}:dynamodb:${AWS::Region}:${AWS::AccountId}:table/${Table}"
          - Sid: Lists
            Effect: Allow
            Action: dynamodb:Query
            Resource:
              - !Sub "arn:${AWS::Partition}:dynamodb:${AWS::Region}:${AWS::AccountId}:table/${Table}"
              - !Sub "arn:${AWS::Partition}:dynamodb:${AWS::Region}:${AWS::AccountId}:table/${Table}/index/open"
              - !Sub "arn:${AWS::Partition}:dynamodb:${AWS::Region}:${AWS::AccountId}:table/${Table}/index/owned"
          # API keys, teams, the list of miners, bans, generators, switches and settings are not here. An edge forwards the
          # requests that change them to the stack. A transaction needs the permissions of what is in it.
          - Sid: Writes
            Effect: Allow
            Action: [dynamodb:DeleteItem, dynamodb:PutItem, dynamodb:UpdateItem]
            Resource: !Sub "arn:${AWS::Partition}:dynamodb:${AWS::Region}:${AWS::AccountId}:table/${Table}"
            Condition:
              ForAllValues:StringLike:
                dynamodb:LeadingKeys:
                  - "D#*"
                  - "M#*"
                  - "N#*"
                  - "P#*"
                  - "R#*"
                  - "T#*"
                  - "W#*"
                  - "X#cluster"
                  - "X#hints"
                  - "X#leaderboard"
                  - "X#prompts"
                  - "Z#asset"
                  - "Z#batch"
                  - "Z#choices"
                  - "Z#entry"
                  - "Z#gallery"
                  - "Z#generator-errors"
                  - "Z#health"
                  - "Z#key-bill"
                  - "Z#mesh-mode"
                  - "Z#miner-bill"
                  - "Z#ordered-row"
                  - "Z#originals"
                  - "Z#pending-work"
                  - "Z#performance"
                  - "Z#presence"
                  - "Z#retry-allowance"
                  - "Z#track-record"
          - Sid: Uploads
            Effect: Allow
            Action: [s3:AbortMultipartUpload, s3:DeleteObject, s3:GetObject, s3:PutObject]
            Resource:
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/submissions/*"
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/prompts/*"
              # Large conversions, which clients then download from the bucket.
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/previews/meshes/*.splat.*"
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/previews/meshes/*.unpacked.spz"
          - Sid: Downloads
            Effect: Allow
            Action: s3:GetObject
            Resource:
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/duels/*"
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/kept/*"
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/library/*"
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/objects/*"
              - !Sub "arn:${AWS::Partition}:s3:::${Bucket}/previews/*"
          # Without it S3 answers 403 for a blob that is not there.
          - Sid: MissingBlobs
            Effect: Allow
            Action: s3:ListBucket
            Resource: !Sub "arn:${AWS::Partition}:s3:::${Bucket}"

Outputs:
  WorkerUser:
    Description: The Cloudflare Worker's user.
    Value: !Ref Worker
  SpinUser:
    Description: The user of the Spin application.
    Value: !Ref Spin
