using KvStore.DynamoDb.Tables.Requests;
using static KvStore.DynamoDb.Tables.PartiQL.TestStatements;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.PartiQL;

public sealed class StatementSyntaxSpec
{
    private const string Where = "SELECT * FROM things WHERE ", Set = "UPDATE things SET a = ";

    [Theory]
    [InlineData("'it''s -- /* ? */'", "{'S':'it's -- /* ? */'}")]
    [InlineData("''", "{'S':''}")]
    [InlineData("-1.50e+2", "{'N':'-150'}")]
    [InlineData("+.5", "{'N':'0.5'}")]
    [InlineData("[tRuE, FALSE, null, []]", "{'L':[{'BOOL':true},{'BOOL':false},{'NULL':true},{'L':[]}]}")]
    [InlineData("{'k': {}, ?: ?}", "{'M':{'k':{'M':{}},'name':{'B':'AQ=='}}}")]
    [InlineData("<<'x', ?>>", "{'SS':['x','name']}")]
    [InlineData("/* one */ <<1, -- two\n 2>>", "{'NS':['1','2']}")]
    public void A_literal_has_the_value_that_it_spells(string literal, string expected)
    {
        var request = Request($"insert into things value {{'a': {literal}}};", "'Parameters':[{'S':'name'},{'B':'AQ=='}]");
        Assert.Equal($"{{'a':{expected}}}", Quoted(((InsertStatement)request.Statement).Item));
    }

    [Theory]
    [InlineData("\"a.\"\"b\"", "{'a.\\'b':{'N':'1'}}")]
    [InlineData("l[1], l[2].set, l[9], absent", "{'l[1]':{'N':'3'},'set':{'N':'4'}}")]
    [InlineData("l[2]['set'], L", "{'set':{'N':'4'}}")]
    [InlineData("absent", "{}")]
    public void A_selected_value_is_returned_under_the_end_of_its_path(string columns, string expected)
    {
        var item = ItemWith("'a.\\'b':{'N':'1'},'l':{'L':[{'N':'2'},{'N':'3'},{'M':{'set':{'N':'4'}}}]}");
        var select = Select($"SELECT {columns} FROM things");
        Assert.Equal(expected, Quoted(select.RowOf(item)));
        Assert.Equal(expected, Quoted(Assert.Single(Read(select, [item]).Items)));
    }

    [Theory]
    [InlineData(" ", "Unexpected end at character 2. Nothing was changed. Write SELECT, INSERT, UPDATE or DELETE there.")]
    [InlineData("SELECT * FROM our-table", "Unexpected - at character 18")]
    [InlineData("SELECT 😀 FROM things", "Unexpected 😀 at character 8")]
    [InlineData("SELECT order FROM things", "Write a name in double quotes")]
    [InlineData("SELECT * FROM things; SELECT", "Unexpected SELECT")]
    [InlineData("SELECT * FROM things LIMIT 1", "Unsupported clause: LIMIT")]
    [InlineData("SELECT * FROM \"a b c\"", "The table name 'a b c' is invalid")]
    [InlineData("SELECT * FROM things.x", "The index name 'x' is invalid")]
    [InlineData("SELECT a.z, b.z FROM things", "Duplicate identifiers in select clause: z")]
    [InlineData("SELECT a, a.z FROM things", "Two document paths overlap")]
    [InlineData("SELECT a[''] FROM things", "Path component cannot be an empty string")]
    [InlineData("SELECT a[2147483648] FROM things", "Write a list index")]
    [InlineData(Where + "a = 'it''s", "Open quote at character 32")]
    [InlineData(Where + "a = 1 /*/", "Open comment")]
    [InlineData(Where + "a = ?", "Number of parameters in request and statement don't match.")]
    [InlineData(Where + "a AND b = 1", "Write a comparison")]
    [InlineData(Where + "(a = 1) = true", "The result of = is used as a value")]
    [InlineData(Where + "a IN []", "Write a value")]
    [InlineData(Where + "a < true", "operator or function: <, operand type: BOOL")]
    [InlineData(Where + "a BETWEEN 2 AND 1", "The bounds of BETWEEN")]
    [InlineData(Where + "begins_with(a, 1)", "operator or function: begins_with, operand type: N")]
    [InlineData(Where + "contains(a)", "number of operands: 1")]
    [InlineData(Where + "attribute_type(a, 'text')", "no valid type name")]
    [InlineData(Where + "upper(a) = 'A'", "WHERE has no function upper")]
    [InlineData(Where + "1 IS MISSING", "is applied to a value")]
    [InlineData(Set + "<<>>", "Empty bags are not supported")]
    [InlineData(Set + "<<1, 'a'>>", "Unsupported data type in Bag")]
    [InlineData(Set + "<<1, 1.0>>", "contains duplicates")]
    [InlineData(Set + "{'k': 1, 'k': 2}", "has the name k twice")]
    [InlineData(Set + "1e126", "Number overflow")]
    [InlineData(Set + "a + 'x'", "operator or function: +, operand type: S")]
    [InlineData(Set + "set_add(b, <<1>>)", "is not the assigned path")]
    [InlineData(Set + "set_delete(a, 1)", "operator or function: set_delete, operand type: N")]
    [InlineData(Set + "if_not_exists(1, 2)", "requires a document path")]
    [InlineData(Set + "1 REMOVE a.b", "Two document paths overlap")]
    [InlineData("DELETE FROM things" + ByKey + " RETURNING ALL NEW *", "Use RETURNING ALL OLD *")]
    [InlineData("EXISTS(SELECT * FROM things" + ByKey + ")", "EXISTS can only be used in ExecuteTransaction")]
    public void An_invalid_statement_is_refused_with_its_reason(string statement, string message) =>
        AssertRefused(message, () => Request(statement));

    [Theory]
    [InlineData(Where, "(a=1 OR a=2 AND ", "a IS NOT NULL", ")", 256, "more than 256 nesting levels")]
    [InlineData(Where, "NOT ", "a=1", "", 256, "more than 256 nesting levels")]
    [InlineData(Where + "1=", "size(", "a", ")", 1, "operand type: N")]
    [InlineData(Where + "a IN [", "1,", "1]", "", 99, "too many operands")]
    [InlineData(Where, "a.", "a=1", "", 31, "The document path has too many nesting levels")]
    [InlineData(Set, "[", "1", "]", 32, "Nesting Levels have exceeded")]
    [InlineData(Set, "{'a':", "1", "}", 32, "Nesting Levels have exceeded")]
    [InlineData(Set, "(", "1", ")", 256, "more than 256 nesting levels")]
    [InlineData(Set, "if_not_exists(b,", "1", ")", 256, "more than 256 nesting levels")]
    [InlineData(Set, "1+", "1", "", 300, "more than 300 operators")]
    public void A_statement_at_a_limit_runs_and_one_beyond_it_is_refused(
        string start, string open, string middle, string close, int limit, string message)
    {
        var statement = Request(Repeated(limit)).Statement;
        if (statement is SelectStatement select) Assert.Equal(1, Read(select, [ItemWith("")]).ScannedCount);
        else Assert.Null(Apply(statement, ItemWith("")).Result.Error);
        AssertRefused(message, () => Request(Repeated(limit + 1)));

        string Repeated(int count) => start + Repeat(open, count) + middle + Repeat(close, count) + (start == Set ? ByKey : "");
    }

    [Theory]
    [InlineData(Where, "(")]
    [InlineData(Where, "size(")]
    [InlineData(Where, "a IN((")]
    [InlineData(Set, "[")]
    [InlineData(Set, "<<")]
    [InlineData(Set, "{'':")]
    public void A_statement_that_only_opens_brackets_does_not_overflow_the_stack(string start, string open) => AssertRefused(
        "more than 256 nesting levels",
        () => Request(start + Repeat(open, (StatementLimits.Characters - start.Length) / open.Length)));

    [Fact]
    public void The_size_of_a_statement_and_of_its_parameters_is_limited()
    {
        Assert.Equal("things", Select("SELECT * FROM things".PadRight(StatementLimits.Characters)).TableName);
        AssertRefused("less than or equal to 8192", () => Select("SELECT * FROM things".PadRight(8193)));
        AssertRefused("less than or equal to 4096", () => Request(Set + "?", $"'Parameters':[{Repeat("{},", 4096)}{{}}]"));
        var large = $"{{'S':'{new string('x', ItemLimits.SubstitutionBytes + 1)}'}}";
        AssertRefused("The parameters are larger", () => Request(Set + "?", $"'Parameters':[{large}]"));
    }

    [Fact]
    public void An_item_has_as_many_levels_as_in_a_put()
    {
        var deepest = Repeat("[", ItemLimits.NestingLevels) + Repeat("]", ItemLimits.NestingLevels);
        var insert = (InsertStatement)Request($"INSERT INTO things VALUE {{'pk':'p','sk':1,'a':{deepest}}}").Statement;
        Assert.IsType<PutItemRequest>(insert.Plan(Table));
        AssertRefused("Nesting Levels", () => Request($"INSERT INTO things VALUE {{'a':[{deepest}]}}"));
    }
}
