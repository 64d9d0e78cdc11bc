AWSTemplateFormatVersion: "2010-09-09"
Description: The monthly budget of a sn17 network's account.

Parameters:
  AlarmEmail:
    Type: String
    Description: Who is told when the account has spent four fifths of the budget, and when it is going to spend more.
  MonthlyBudget:
    Type: Number
    Description: Dollars a month.

Resources:
  Budget:
    Type: AWS::Budgets::Budget
    Properties:
      Budget:
        BudgetType: COST
        TimeUnit: MONTHLY
        BudgetLimit: { Amount: !Ref MonthlyBudget, Unit: USD }
      NotificationsWithSubscribers:
        - Notification: { NotificationType: ACTUAL, ComparisonOperator: GREATER_THAN, Threshold: 80 }
          Subscribers: [{ SubscriptionType: EMAIL, Address: !Ref AlarmEmail }]
        - Notification: { NotificationType: FORECASTED, ComparisonOperator: GREATER_THAN, Threshold: 100 }
          Subscribers: [{ SubscriptionType: EMAIL, Address: !Ref AlarmEmail }]
