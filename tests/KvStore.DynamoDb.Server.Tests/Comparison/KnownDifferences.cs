using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>
/// Where replies differ from dynalite's on purpose, mostly to follow AWS's documentation. Each difference has an example,
/// which runs on <see cref="Item"/>. The generators avoid them, except for the errors that <see cref="Difference.Explains"/>
/// recognizes. JSON is written with single quotes.
/// </summary>
internal static partial class KnownDifferences
{
    public const string Key = "'pk':{'S':'pa'},'sk':{'S':'a'}";
    public const string Item =
        Key + ",'n1':{'N':'1'},'e':{'S':''},'f':{'BOOL':false},'t':{'BOOL':true},'l':{'L':[{'N':'0'},{'N':'1'},{'N':'2'}]}";

    private const string OnItem = "'Key':{" + Key + "},";
    private const string InPartition = "'KeyConditions':{'pk':{'ComparisonOperator':'EQ','AttributeValueList':[{'S':'pa'}]}},";
    private const string Matches = "'Count':1";
    private const string Failed = "The conditional request failed";

    public static readonly Difference[] All = [.. InExpressions(), .. InLegacyParameters(), .. InReplies(), .. InValidation()];

    /// <summary>Returns the reason of the known difference that accounts for a mismatch; null if there is none.</summary>
    public static string? Explain(Mismatch mismatch) =>
        Array.Find(All, known => known.Explains?.Invoke(mismatch) == true)?.Reason;

    private static Difference[] InExpressions() =>
    [
        new("A syntax error has DynamoDB's wording, not that of dynalite's parser generator.",
            "Query", Filter("n1 = = e"), @"Syntax error; token: \'=\', near: \'= = e\'"),
        new("A name in an expression begins with a letter.", "Query", Filter("_a = e"), "Syntax error"),
        new("NOT applies to any condition, also to another NOT.", "Query", Filter("NOT NOT attribute_exists(e)"), Matches),
        new("Lists and maps are compared by content.", "Query", Filter(
            "l = :v", "{'L':[{'N':'0'},{'N':'1'},{'N':'2'}]}"), Matches),
        new("Two missing attributes are not equal.", "Query", Filter("x <> y"), Matches),
        new("Only strings, numbers and binaries have an order.", "Query", Filter("NOT f < t"), Matches),
        new("A value without an order is no operand of <, <=, >, >= or BETWEEN.",
            "Query", Filter("f < :v", "{'BOOL':true}"), "operator or function: <, operand type: BOOL")
        {
            Explains = one => UnorderedOperand().Match(one.Actual) is { Success: true, Groups: [_, var type] }
                && Members(one.Request["ExpressionAttributeValues"], type.Value).Any(),
        },
        new("An empty string is a value.", "Query", Filter("size(e) = :v", "{'N':'0'}"), Matches),
        new("False is a value.", "Query", Filter("f IN (:v)", "{'BOOL':false}"), Matches),
        new("A number may have a plus sign.", "Query", Filter("n1 = :v", "{'N':'+1'}"), Matches),
        new("List indexes refer to the item before the update.",
            "UpdateItem", Update("REMOVE l[0], l[1]"), "'l':{'L':[{'N':'2'}]}"),
        new("Operands refer to the item before the update.",
            "UpdateItem", Update("SET x = n1 ADD n1 :v", "{'N':'1'}"), "'x':{'N':'1'}"),
        new("Any operand of an update may be in parentheses; dynalite's grammar allows them for some.",
            "UpdateItem", Update("SET x = (n1) + n1"), "'x':{'N':'2'}")
        {
            Explains = one => one.Expected.Contains("Invalid UpdateExpression: Syntax error", StringComparison.Ordinal)
                && OperandInParentheses().IsMatch($"{one.Request["UpdateExpression"]}"),
        },
        new("A sum has at most 38 digits.", "UpdateItem", Update("ADD n1 :v", "{'N':'1e60'}"), "more than 38 significant digits"),
        new("An expression has at most 4 KB.", "Query", Filter("n1 = e".PadRight(4097)), "Expression size has exceeded"),
    ];

    private static Difference[] InLegacyParameters() =>
    [
        new("OR holds if any condition does, not only the first.", "UpdateItem",
            OnItem + "'ConditionalOperator':'OR','Expected':{'e':{'Exists':false},'x':{'Exists':false}}", "{}"),
        new("Exists does not turn off the comparison with Value.",
            "UpdateItem", OnItem + "'Expected':{'n1':{'Exists':true,'Value':{'N':'2'}}}", Failed),
        new("EQ and NE compare values of every type.", "Query",
            InPartition + "'QueryFilter':{'f':{'ComparisonOperator':'EQ','AttributeValueList':[{'BOOL':false}]}}", Matches),
        new("Deleting attributes does not create an item.", "UpdateItem",
            "'Key':{'pk':{'S':'new'},'sk':{'S':'a'}},'ReturnValues':'ALL_NEW','AttributeUpdates':{'e':{'Action':'DELETE'}},"
            + "'ReturnConsumedCapacity':'TOTAL'", "{'ConsumedCapacity'"),
        new("Numbers beside a ComparisonOperator in Expected are compared by value.",
            "UpdateItem", OnItem + "'Expected':{'n1':{'ComparisonOperator':'EQ','Value':{'N':'1.0'}}}", "{}"),
        new("Values beside a ComparisonOperator in Expected are validated.", "UpdateItem",
            OnItem + "'Expected':{'e':{'ComparisonOperator':'NE','Value':{}}}", "Supplied AttributeValue is empty")
        {
            Explains = one => InvalidValue().IsMatch(one.Actual) && Members(one.Request["Expected"], "ComparisonOperator").Any(),
        },
        Check("An action is ADD, PUT or DELETE.", "UpdateItem",
            OnItem + "'AttributeUpdates':{'e':{'Action':'SET','Value':{'S':''}}}", "enum value set: [ADD, PUT, DELETE]",
            request => Members(request["AttributeUpdates"], "Action").Any(action => action is not ("ADD" or "PUT" or "DELETE"))),
    ];

    private static Difference[] InReplies() =>
    [
        new("A string's size is that of its UTF-8 bytes.", "PutItem",
            $"'Item':{{{Key},'x':{{'S':'{new string('é', 600)}'}}}},'ReturnConsumedCapacity':'INDEXES'",
            "'Table':{'CapacityUnits':2"),
        new("A Scan has the parameter ConsistentRead.",
            "Scan", "'IndexName':'inverted','ConsistentRead':true", "Consistent reads are not supported")
        {
            Explains = one => one.Operation == "Scan" && one.KvStoreSays("SerializationException")
                && one.Request["ConsistentRead"]?.ToString() is not (null or "true" or "false"),
        },
        new("A write is also charged for its indexes.",
            "DeleteItem", OnItem + "'ReturnConsumedCapacity':'INDEXES'", "local-keys"),
        new("A local index fetches the attributes that it does not project.",
            "Query", InPartition + "'IndexName':'local-keys','ProjectionExpression':'e'", "'e':{'S':''}"),
        new("A failed condition can return the item.", "DeleteItem",
            OnItem + "'ConditionExpression':'e = n1','ReturnValuesOnConditionCheckFailure':'ALL_OLD'", "'Item':{"),
    ];

    private static Difference[] InValidation() =>
    [
        new("The number of key conditions depends on the schema.", "Query",
            "'KeyConditionExpression':'pk = :v AND sk = :v AND e = :v'" + Values("{'S':'a'}"), "query conditions (3) exceeds"),
        new("The key of a Query is not empty.",
            "Query", "'KeyConditionExpression':'pk = :v'" + Values("{'S':''}"), "are not valid. The AttributeValue for a key"),
        new("An index key is not empty.",
            "PutItem", "'Item':{" + Key + ",'s1':{'S':''}}", "secondary index key is not supported"),
        new("An index key has the size limit of a key.",
            "PutItem", $"'Item':{{{Key},'s1':{{'S':'{new string('a', 1025)}'}}}}", "Size limit exceeded for Index Key"),
        new("Values nest at most 32 levels deep.", "UpdateItem",
            Update("SET x = :v", string.Concat([.. Enumerable.Repeat("{'L':[", 33), .. Enumerable.Repeat("]}", 33)])),
            "Nesting Levels"),
        new("An attribute name is not empty.", "PutItem", "'Item':{" + Key + ",'':{'S':''}}", "Empty attribute name"),
        Check("DeleteItem returns ALL_OLD or nothing.", "DeleteItem", OnItem + "'ReturnValues':'ALL_NEW'", "can only be ALL_OLD",
            request => $"{request["ReturnValues"]}" == "ALL_NEW"),
        new("A projection excludes every Select but SPECIFIC_ATTRIBUTES.",
            "Query", InPartition + "'Select':'COUNT','ProjectionExpression':'e'", "when choosing to get")
        {
            Explains = one => one.KvStoreSays("Cannot specify the") && one.Request["Select"] is not null
                && (one.Request["ProjectionExpression"] ?? one.Request["AttributesToGet"]) is not null,
        },
        new("ALL_PROJECTED_ATTRIBUTES needs an index.", "Scan", "'Select':'ALL_PROJECTED_ATTRIBUTES'", "can be used only when")
        {
            Explains = one => one.KvStoreSays("can be used only when")
                && $"{one.Request["Select"]}" == "ALL_PROJECTED_ATTRIBUTES" && one.Request["IndexName"] is null,
        },
        Check("Segment 0 needs TotalSegments too.", "Scan", "'Segment':0", "The TotalSegments parameter is required",
            request => $"{request["Segment"]}" == "0" && request["TotalSegments"] is null),
    ];

    /// <summary>A check that dynalite lacks. Its error is tolerated for this operation, in a request that violates it.</summary>
    private static Difference Check(
        string reason, string operation, string members, string error, Predicate<JsonObject> violates) =>
        new(reason, operation, members, error)
        {
            Explains = one => one.Operation == operation && one.KvStoreSays(error) && violates(one.Request),
        };

    /// <summary>Returns one member of each entry of a parameter that has it.</summary>
    private static IEnumerable<string> Members(JsonNode? parameter, string name) =>
        (parameter as JsonObject ?? []).Select(entry => (entry.Value as JsonObject)?[name]?.ToString()).OfType<string>();

    private static string Filter(string condition, string? value = null) =>
        $"{InPartition}'FilterExpression':'{condition}'{Values(value)}";

    private static string Update(string update, string? value = null) =>
        $"{OnItem}'ReturnValues':'ALL_NEW','UpdateExpression':'{update}'{Values(value)}";

    private static string Values(string? value) => value is null ? "" : $",'ExpressionAttributeValues':{{':v':{value}}}";

    [GeneratedRegex("Supplied AttributeValue|numeric value|Attempting to store|Null attribute|be empty|contains duplicates")]
    private static partial Regex InvalidValue();

    [GeneratedRegex("function: (?:[<>]=?|BETWEEN), operand type: (BOOL|NULL|SS|NS|BS|L|M)'")]
    private static partial Regex UnorderedOperand();

    [GeneratedRegex(@"[-+,(] *\(\(\w+\)\)|= *\(+\w+\)+ *[-+]")]
    private static partial Regex OperandInParentheses();
}

/// <summary>
/// A rule of DynamoDB that dynalite lacks, and a request whose reply contains <paramref name="Expected"/> only here.
/// </summary>
internal sealed record Difference(string Reason, string Operation, string Members, string Expected)
{
    /// <summary>Whether it accounts for the two errors of a damaged request; null if it never does.</summary>
    public Predicate<Mismatch>? Explains { get; init; }
}
