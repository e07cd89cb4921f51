using System.Text;
using System.Text.Json.Nodes;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Values;

public sealed class ItemSpec
{
    [Fact]
    public void An_item_survives_JSON_and_storage()
    {
        var values = new RandomValues(1);
        for (var i = 0; i < RandomValues.Rounds / 4; i++)
        {
            var json = values.Attributes();
            var item = Parse(json.ToJsonString());
            var stored = Item.FromStored(item.Bytes.ToArray());
            Assert.True(JsonNode.DeepEquals(json, JsonNode.Parse(stored.ToString())), json.ToJsonString());
            Assert.Equal(item.Size, stored.Size);
        }
    }

    [Fact]
    public void The_stored_form_does_not_change() => Assert.Equal(
        "1B" + "01730102C3A9" + "016E0304017DF0FF" + "016C09050401010500" + "016D0A06016B02020001" + "0174080401610162",
        Convert.ToHexString(Parse("""
            {"s":{"S":"é"},"n":{"N":"-1.4"},"l":{"L":[{"BOOL":true},{"NULL":true}]},"m":{"M":{"k":{"B":"AAE="}}},"t":{"SS":["a","b"]}}
            """).Bytes.Span));

    [Theory]
    [InlineData("""{"é":{"S":"😀"}}""", 6)]
    [InlineData("""{"a":{"B":"AAEC"}}""", 4)]
    [InlineData("""{"a":{"N":"0012.00"}}""", 3)]
    [InlineData("""{"a":{"N":"-1.2"}}""", 5)]
    [InlineData("""{"a":{"SS":["b","cd"]}}""", 4)]
    [InlineData("""{"a":{"L":[{"NULL":true},{"BOOL":false}]}}""", 8)]
    [InlineData("""{"a":{"M":{"bc":{"S":"d"}}}}""", 8)]
    public void The_size_follows_DynamoDBs_rule(string json, int size) => Assert.Equal(size, Parse(json).Size);

    [Theory]
    [InlineData("""{"a":{"NS":["1","2"]},"b":{"NULL":true}}""", """{"b":{"NULL":true},"a":{"NS":["2.0","10E-1"]}}""", true)]
    [InlineData("""{"a":{"L":[{"SS":["x","y"]}]}}""", """{"a":{"L":[{"SS":["y","x"]}]}}""", true)]
    [InlineData("""{"a":{"L":[{"S":"x"},{"S":"y"}]}}""", """{"a":{"L":[{"S":"y"},{"S":"x"}]}}""", false)]
    [InlineData("""{"a":{"S":"x"}}""", """{"a":{"B":"eA=="}}""", false)]
    [InlineData("""{"a":{"S":"x"},"\u0061":{"S":"y"}}""", """{"a":{"S":"y"}}""", true)]
    public void Only_the_order_of_lists_matters_for_equality(string one, string other, bool areEqual) =>
        Assert.Equal(areEqual, Parse(one).Attributes == Parse(other).Attributes);

    [Theory]
    [InlineData(33)]
    [InlineData(100_000)]
    public void Values_nest_32_levels_deep_and_no_deeper(int levels)
    {
        Assert.Equal(Nested(32), Parse(Nested(32)).ToString());
        Assert.Equal(TableException.NestedTooDeeply().Error, Assert.Throws<TableException>(() => Parse(Nested(levels))).Error);
    }

    [Theory]
    [InlineData("""{"a":{"S":"\ud800"}}""")]
    [InlineData("""{"\uDC00":{"S":""}}""")]
    [InlineData("""{"a":{"B":"AA A"}}""")]
    [InlineData("""{"a":{"B":"AB=="}}""")]
    [InlineData("""{"a":""")]
    [InlineData("[]")]
    public void Malformed_text_is_a_serialization_error(string json) =>
        Assert.Equal(ErrorType.Serialization, Assert.Throws<TableException>(() => Parse(json)).Error.Type);

    internal static Item Parse(string json) => ItemJson.Parse(Encoding.UTF8.GetBytes(json));

    internal static string Nested(int levels) =>
        "{\"a\":" + string.Concat(Enumerable.Repeat("{\"L\":[", levels)) + string.Concat(Enumerable.Repeat("]}", levels)) + "}";
}
