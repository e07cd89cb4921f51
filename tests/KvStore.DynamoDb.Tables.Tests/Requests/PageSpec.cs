using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.DynamoDb.Tables.Requests.TestRequests;

namespace KvStore.DynamoDb.Tables.Requests;

public sealed class PageSpec
{
    [Fact]
    public void A_page_ends_after_1_MB_although_its_filter_matches_nothing()
    {
        var builder = new PageBuilder(Selection("'FilterExpression':'attribute_exists(b)'"));
        var item = Large();
        while (!builder.IsFull) builder.Add(item);
        var page = builder.Build();
        Assert.Equal((0, 11), (page.Count, page.ScannedCount));
        Assert.Equal(ItemWith("").Attributes, page.LastEvaluatedKey!.Attributes);
    }

    [Fact]
    public void A_page_ends_early_if_its_filter_is_costly()
    {
        var builder = new PageBuilder(Selection($"'FilterExpression':'{Repeat("a<>b OR ", 499)}a<>b'"));
        var list = $"{{'L':[{{'S':'{new string('x', 1000)}'}}]}}";
        while (!builder.IsFull) builder.Add(ItemWith($"'a':{list},'b':{list}"));
        Assert.Equal(5, builder.Build().ScannedCount);
        Assert.NotNull(builder.Build().LastEvaluatedKey);
    }

    [Theory]
    [InlineData(7, 7)]
    [InlineData(100, 11)]
    public void The_parts_of_a_page_share_its_limits(int limit, int rows)
    {
        var selection = Selection($"'Limit':{limit},'ProjectionExpression':'pk'");
        var page = Page.Empty;
        while (page.LastEvaluatedKey is null)
        {
            var builder = new PageBuilder(selection.After(page));
            for (var i = 0; i < 3 && !builder.IsFull; i++) builder.Add(Large());
            var fields = new FieldBuffer();
            builder.Build().Write(fields);
            var reader = new FieldReader(fields.Written);
            page = page.Concat(Page.Read(ref reader));
        }
        Assert.Equal((rows, rows, rows), (page.Items.Count, page.Count, page.ScannedCount));
    }

    [Theory]
    [InlineData("'ProjectionExpression':'lk'", false, "{'lk':{'S':'l'}}")]
    [InlineData("'ProjectionExpression':'a'", true, "{'a':{'N':'1'}}")]
    [InlineData("'FilterExpression':'a = sk'", true, "{" + Key + ",'lk':{'S':'l'}}")]
    [InlineData("'Select':'ALL_ATTRIBUTES'", true, "{" + Key + ",'lk':{'S':'l'},'a':{'N':'1'}}")]
    public void A_local_index_fetches_the_attributes_that_it_does_not_project(string members, bool fetches, string expected)
    {
        var selection = Selection("'IndexName':'local'," + members);
        var item = ItemWith("'lk':{'S':'l'},'a':{'N':'1'}");
        Assert.Equal(fetches, selection.FetchesItems);
        var builder = new PageBuilder(selection);
        builder.Add(Table.Indexes[0].EntryOf(item, Table.Key)!.Value.Attributes, fetches ? item : null);
        Assert.Equal(expected.Replace('\'', '"'), Assert.Single(builder.Build().Items).ToString());
    }

    private static Item Large() => ItemWith($"'a':{{'S':'{new string('x', 100_000)}'}}");

    private static PageSelection Selection(string members)
    {
        var fields = new FieldBuffer();
        Parse(ScanRequest.Parse, members).Check(Table).Selection.Write(fields);
        var reader = new FieldReader(fields.Written);
        var selection = PageSelection.Read(ref reader);
        Assert.True(reader.IsDone);
        return selection;
    }
}
