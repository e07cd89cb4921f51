#!/usr/bin/env bash
# The AWS CLI. DynamoDbProgram.cs describes the arguments and the output.
set -euo pipefail
first=$1 second=$2

at() { /usr/bin/aws --endpoint-url "$1" --region "$AWS_REGION" --output text dynamodb "${@:2}" < /dev/null; }
on_table() { at "$1" "$2" --table-name cli-music "${@:3}"; }
expect() { [[ $2 == $1 ]] || { echo "expected '$1', got '$2'" >&2; exit 1; }; }

# The CLI repeats a write with an unknown outcome, so each is idempotent, or may be refused because of its first attempt.
expect '@(arn:*|*ResourceInUseException*)' "$(on_table "$first" create-table --provisioned-throughput ReadCapacityUnits=5,WriteCapacityUnits=5 \
  --tags Key=team,Value=audio \
  --attribute-definitions AttributeName=Artist,AttributeType=S AttributeName=Song,AttributeType=S \
  --key-schema AttributeName=Artist,KeyType=HASH AttributeName=Song,KeyType=RANGE --query TableDescription.TableArn 2>&1)"
at "$second" wait table-exists --table-name cli-music
arn=$(on_table "$second" describe-table --query Table.TableArn)

rounds=0
until read -r -t 0; do
  artist="{\"S\": \"artist $rounds\"}"
  key="{\"Artist\": $artist, \"Song\": {\"S\": \"One\"}}"
  on_table "$first" put-item --item "$key"
  expect 2 "$(on_table "$second" update-item --key "$key" --update-expression 'ADD Plays :n' \
    --expression-attribute-values '{":n": {"NS": ["2"]}}' --return-values ALL_NEW --query Attributes.Plays.NS)"
  expect One "$(on_table "$first" query --key-condition-expression 'Artist = :a' --expression-attribute-values "{\":a\": $artist}" \
    --consistent-read --query 'Items[].Song.S')"
  echo "round $((++rounds))"
done

expect '*ConditionalCheckFailedException*' \
  "$(on_table "$first" delete-item --key "$key" --condition-expression 'attribute_not_exists(Plays)' 2>&1 || true)"
expect "$rounds" "$(on_table "$second" scan --consistent-read --page-size 2 --query 'Items[].Song.S' | wc -w)"
expect audio "$(at "$second" list-tags-of-resource --resource-arn "$arn" --query 'Tags[].Value')"
expect '*cli-music*' "$(at "$first" list-tables --page-size 2)"
expect '@(DELETING|*ResourceNotFoundException*)' "$(on_table "$first" delete-table --query TableDescription.TableStatus 2>&1)"
