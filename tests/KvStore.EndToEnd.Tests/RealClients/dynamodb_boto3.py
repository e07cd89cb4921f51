"""boto3's resource interface. DynamoDbProgram.cs describes the arguments and the output."""
import os
import select
import sys
import time
from decimal import Decimal

import boto3
from boto3.dynamodb.conditions import Attr, Key

NAME, WAIT = "boto-readings", {"Delay": 1, "MaxAttempts": 120}
first, second = (
    boto3.resource(
        "dynamodb", endpoint_url=endpoint, region_name=os.environ["AWS_REGION"],
        aws_access_key_id=os.environ["AWS_ACCESS_KEY_ID"], aws_secret_access_key=os.environ["AWS_SECRET_ACCESS_KEY"])
    for endpoint in sys.argv[1:])
client = first.meta.client


def schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ["HASH", "RANGE"])]


def attributes(**types):
    return [{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()]


def until(what, holds):
    deadline = time.monotonic() + 120
    while not holds():
        assert time.monotonic() < deadline, what
        time.sleep(0.2)


def once(write, **request):
    """Accepts that the SDK's retry is refused because of the first attempt. Later reads check the effect."""
    try:
        write(**request)
    except client.exceptions.ClientError as error:
        if error.response["ResponseMetadata"]["RetryAttempts"] == 0:
            raise


def one_round(sensor):
    with writer.batch_writer() as batch:
        for at in range(30):
            batch.put_item({"sensor": sensor, "at": at, "level": Decimal(100 - at) / 8, "site": "north"})
    highest = reader.query(
        IndexName="by-level", KeyConditionExpression=Key("sensor").eq(sensor), ScanIndexForward=False, Limit=3, ConsistentRead=True)
    assert [item["at"] for item in highest["Items"]] == [0, 1, 2], highest
    some = reader.query(
        KeyConditionExpression=Key("sensor").eq(sensor) & Key("at").between(10, 19), FilterExpression=Attr("level").gt(11),
        ConsistentRead=True, ReturnConsumedCapacity="TOTAL")
    assert (some["Count"], some["ScannedCount"], some["ConsumedCapacity"]["CapacityUnits"]) == (2, 10, 1), some

    key = {"sensor": sensor, "at": 0}
    change = {
        "Key": key, "UpdateExpression": "SET notes = list_append(if_not_exists(notes, :none), :note)",
        "ConditionExpression": Attr("notes").not_exists(), "ExpressionAttributeValues": {":none": [], ":note": [b"\x00\xff"]},
    }
    once(writer.update_item, **change)
    try:
        writer.update_item(**change)
        raise AssertionError("the condition was ignored")
    except client.exceptions.ConditionalCheckFailedException:
        pass

    pending, found = {NAME: {"Keys": [{"sensor": sensor, "at": at} for at in (0, 29, 30)], "ConsistentRead": True}}, {}
    while pending:
        reply = second.batch_get_item(RequestItems=pending)
        found.update((item["at"], item) for item in reply["Responses"].get(NAME, []))
        pending = reply["UnprocessedKeys"]
    assert sorted(found) == [0, 29] and found[0]["notes"][0].value == b"\x00\xff", found


def count(operation, **request):
    return sum(page["Count"] for page in client.get_paginator(operation).paginate(TableName=NAME, Select="COUNT", **request))


once(
    first.create_table,
    TableName=NAME, KeySchema=schema("sensor", "at"), AttributeDefinitions=attributes(sensor="S", at="N", level="N"),
    LocalSecondaryIndexes=[{"IndexName": "by-level", "KeySchema": schema("sensor", "level"), "Projection": {"ProjectionType": "ALL"}}],
    BillingMode="PAY_PER_REQUEST")
writer, reader = first.Table(NAME), second.Table(NAME)
writer.wait_until_exists(WaiterConfig=WAIT)
# An item can take a minute to expire, which passes during the rounds.
expired = {"sensor": "expired", "at": 0}
writer.put_item(Item={**expired, "expires": int(time.time()) - 1})
once(client.update_time_to_live, TableName=NAME, TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})

done = 0
while not select.select([sys.stdin], [], [], 0)[0]:
    one_round(f"sensor-{done}")
    done += 1
    print(f"round {done}", flush=True)

until("the expiry", lambda: "Item" not in reader.get_item(Key=expired, ConsistentRead=True))
assert count("scan", ConsistentRead=True) == 30 * done
once(
    client.update_table, TableName=NAME, AttributeDefinitions=attributes(site="S"),
    GlobalSecondaryIndexUpdates=[
        {"Create": {"IndexName": "by-site", "KeySchema": schema("site"), "Projection": {"ProjectionType": "KEYS_ONLY"}}}])
until("the backfill", lambda: second.Table(NAME).global_secondary_indexes[0]["IndexStatus"] == "ACTIVE")
assert count("query", IndexName="by-site", KeyConditionExpression=Key("site").eq("north")) == 30 * done

once(writer.delete)
reader.wait_until_not_exists(WaiterConfig=WAIT)
