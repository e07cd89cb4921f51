using System.Text.Json;
using System.Text.Json.Serialization;

namespace KvStore.Client.Tests;

/// <summary>Typed tables on three nodes. Each test has a table of its own.</summary>
[Collection(nameof(SharedNodes))]
public sealed class TablesSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    private static readonly TableSchema ByCustomer = new(nameof(Order.Customer), nameof(Order.Number));
    private static readonly TableSchema WithIndex = ByCustomer with { Indexes = [new("by-coupon", nameof(Order.Coupon))] };

    private enum Stage
    {
        Open = 1,
        Sent = 2,
    }

    [Fact]
    public async Task A_document_is_read_as_it_was_written()
    {
        var table = Client.Table<Everything>("everything");
        await table.EnsureAsync(new TableSchema(nameof(Everything.Id)));
        var written = new Everything(Guid.NewGuid());

        await table.PutAsync(written);

        Assert.Equal(JsonSerializer.Serialize(written), JsonSerializer.Serialize(await table.GetAsync(written.Id)));
        Assert.Null(await table.GetAsync(Guid.Empty));
    }

    [Fact]
    public async Task Conditional_writes_change_only_what_meets_their_conditions()
    {
        var orders = await Orders("conditions");
        var key = new TableKey("anna", 1);

        Assert.True(await orders.TryAddAsync(new Order("anna", 1) { Count = 5 }));
        Assert.False(await orders.TryAddAsync(new Order("anna", 1)));
        Assert.False(await orders.PutIfAsync(new Order("anna", 1), $"Count = {4}"));
        Assert.True(await orders.PutIfAsync(new Order("anna", 1) { Count = 6 }, $"Count = {5}"));
        Assert.Null(await orders.UpdateAsync(key, $"SET Count = {0}", $"(Count < {6} OR Count > {6})"));
        Assert.False(await orders.DeleteAsync(key, $"Status = {Stage.Sent}"));
        Assert.Equal(6, (await orders.GetAsync(key))!.Count);

        Assert.True(await orders.DeleteAsync(key, $"Status IN ({Stage.Sent}, {Stage.Open})"));
        Assert.False(await orders.DeleteAsync(key));
        Assert.Null(await orders.UpdateAsync(key, $"SET Count = {1}", $"Count = {1} OR attribute_not_exists(Count)"));
        Assert.Null(await orders.GetAsync(key));
    }

    [Fact]
    public async Task An_update_keeps_the_other_attributes()
    {
        var orders = await Orders("updates");
        var key = new TableKey("anna", 1);
        await orders.PutAsync(new Order("anna", 1) { Count = 5, Lines = [new("tea")] });
        HashSet<string> gift = ["gift"];

        var updated = await orders.UpdateAsync(
            key, $"SET Status = {Stage.Sent}, Lines[0].Name = {"a) OR (b"}, `not declared` = {1} ADD Tags {gift}");
        Assert.Equal((5, Stage.Sent, "a) OR (b"), (updated!.Count, updated.Status, updated.Lines[0].Name));
        Assert.Equal(gift, updated.Tags);

        updated = await orders.UpdateAsync(key, $"DELETE Tags {gift}", $"`not declared` = {1} AND NOT (size(Lines) = {0})");
        Assert.Empty(updated!.Tags);
    }

    [Fact]
    public async Task An_operand_is_stored_as_its_property_would_store_it()
    {
        var table = Client.Table<Everything>("operands");
        await table.EnsureAsync(new TableSchema(nameof(Everything.Id)));
        var item = new Everything(Guid.NewGuid()) { At = DateTimeOffset.UnixEpoch };
        await table.PutAsync(item);
        Circle[] circles = [new(1)];
        string[] tags = ["new"];

        var updated = await table.UpdateAsync(
            item.Id,
            $"SET Shape = {new Circle(4)}, Shapes = list_append(Shapes, {circles}), Measures[{1}] = {2} ADD Groups.{"b"} {tags}",
            $"Shape = {item.Shape} AND At = {DateTime.UnixEpoch} AND Takes > {TimeSpan.FromHours(12)} AND {10L} = Count");

        Assert.Equal((new Circle(4), 2.0), (updated!.Shape, updated.Measures[1]));
        Assert.Equal(circles, updated.Shapes);
        Assert.Equal(["new", "x", "y"], updated.Groups["b"]);
    }

    [Fact]
    public async Task Null_and_an_empty_set_can_be_tested_and_assigned_although_items_leave_them_out()
    {
        var orders = await Orders("absent");
        await orders.EnsureAsync(WithIndex);
        var key = new TableKey("anna", 1);
        await orders.PutAsync(new Order("anna", 1) { Coupon = null, Tags = ["gift"] });
        HashSet<string> none = [];
        HashSet<string> urgent = ["urgent"];

        Assert.Null(await orders.UpdateAsync(key, $"SET Count = {1}", $"(Coupon <> {null})"));
        Assert.NotNull(await orders.UpdateAsync(key, $"SET Coupon = {"a"}", $"{null} = Coupon AND {Stage.Open} = Status"));
        Assert.Null(await orders.UpdateAsync(key, $"SET Coupon = {"b"}", $"Coupon = {null} OR NOT Coupon <> {null}"));
        await orders.UpdateAsync(key, $"set Coupon = {null}, Count = {2}, Tags = {none}", $"contains(Tags, {"gift"})");

        var updated = await orders.UpdateAsync(key, $"ADD Tags {urgent}");
        Assert.Equal((null, 2, "urgent"), (updated!.Coupon, updated.Count, Assert.Single(updated.Tags)));
    }

    [Fact]
    public async Task A_nested_set_that_is_emptied_stays_empty_and_can_be_filled()
    {
        var orders = await Orders("nested");
        var key = new TableKey("anna", 1);
        await orders.PutAsync(new Order("anna", 1) { Lines = [new("tea")] });
        HashSet<string> none = [];
        HashSet<string> loose = ["loose"];

        var emptied = await orders.UpdateAsync(key, $"DELETE Lines[0].Forms {loose}", $"Tags = {none}");
        Assert.Empty(emptied!.Lines[0].Forms);
        await orders.PutAsync(emptied);

        Assert.Null(await orders.UpdateAsync(key, $"ADD Lines[0].Forms {loose}", $"Lines[0].Forms <> {none}"));
        Assert.Equal(loose, (await orders.UpdateAsync(key, $"ADD Lines[0].Forms {loose}"))!.Lines[0].Forms);
    }

    [Fact]
    public async Task Concurrent_decrements_sell_exactly_the_stock()
    {
        var orders = await Orders("stock");
        await orders.PutAsync(new Order("tea", 1) { Count = 20 });

        var sales = await Task.WhenAll(Enumerable.Range(0, 50).Select(
            _ => orders.UpdateAsync(new("tea", 1), $"SET Count = Count - {1}", $"Count >= {1}")));

        Assert.Equal(Enumerable.Range(0, 20), sales.OfType<Order>().Select(left => left.Count).Order());
    }

    [Fact]
    public async Task Pages_follow_the_sort_key_at_any_client()
    {
        var orders = await Orders("pages");
        foreach (var number in (int[])[10, 9, -1, 100, 2]) await orders.PutAsync(new Order("anna", number) { Count = number });
        await orders.PutAsync(new Order("ben", 3));
        await using var other = await Connect();
        var query = new TableQuery { Limit = 3 };

        var first = await orders.QueryAsync($"Customer = {"anna"}", query);
        var rest = await other.Table<Order>("pages").QueryAsync($"Customer = {"anna"}", query with { Cursor = first.Cursor });
        var filtered = await orders.QueryAsync(
            $"Customer = {"anna"} AND Number BETWEEN {2} AND {10}", new() { IsDescending = true, Filter = $"Count <> {9}" });

        Assert.Equal([-1, 2, 9, 10, 100], first.Items.Concat(rest.Items).Select(order => order.Number));
        Assert.Null(rest.Cursor);
        Assert.Equal([10, 2], filtered.Items.Select(order => order.Number));
        Assert.Equal(6, (await orders.ScanAsync()).Items.Count);
    }

    [Fact]
    public async Task Times_sort_in_their_order()
    {
        var table = Client.Table<Reading>("times");
        await table.EnsureAsync(new TableSchema(nameof(Reading.Kind), nameof(Reading.At)));
        var whole = new DateTime(2027, 1, 1, 10, 0, 0, DateTimeKind.Utc);
        Reading[] readings = [new(Stage.Open, whole), new(Stage.Open, whole.AddMilliseconds(500))];
        foreach (var reading in readings) await table.PutAsync(reading);

        Assert.Equal(readings, (await table.QueryAsync($"Kind = {Stage.Open} AND At >= {whole}")).Items);
        Assert.Equal(readings[0], await table.GetAsync(new(Stage.Open, new DateTimeOffset(whole))));
    }

    [Fact]
    public async Task An_index_that_several_programs_add_has_the_items_with_its_key()
    {
        var orders = await Orders("indexed");
        await orders.PutAsync(new Order("anna", 1) { Coupon = "spring" });
        await orders.PutAsync(new Order("anna", 2) { Coupon = null });
        await using var other = await Connect();

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => other.Table<Order>("indexed").EnsureAsync(WithIndex)));

        // This client has not seen the index yet.
        await orders.PutAsync(new Order("anna", 3) { Coupon = null });
        Assert.Null((await orders.GetAsync(new("anna", 3)))!.Coupon);
        var found = await orders.QueryAsync($"Coupon = {"spring"}", new() { Index = "by-coupon" });
        Assert.Equal(1, Assert.Single(found.Items).Number);
    }

    [Fact]
    public async Task Several_programs_create_one_table_and_another_key_is_refused()
    {
        var orders = Client.Table<Order>("raced");
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => orders.EnsureAsync(WithIndex)));

        var refusal = await Assert.ThrowsAsync<KvException>(() => orders.EnsureAsync(new TableSchema(nameof(Order.Customer))));

        Assert.Contains("exists with the key Customer (S), Number (N), not Customer (S)", refusal.Message);
    }

    [Fact]
    public async Task Bad_input_is_refused_and_changes_nothing()
    {
        var orders = await Orders("refusals");
        var key = new TableKey("anna", 1);
        await orders.PutAsync(new Order("anna", 1) { Count = 5 });

        await Refused<ArgumentException>("no property with the JSON name 'count'", orders.UpdateAsync(key, $"SET count = {1}"));
        await Refused<ArgumentException>("'Title'", orders.UpdateAsync(key, $"SET Lines[0].Title = {1}"));
        await Refused<ArgumentException>("in braces", orders.UpdateAsync(key, $"SET Count = 1"));
        await Refused<ArgumentException>("in braces", orders.UpdateAsync(key, $"SET Count = {1:D2}"));
        await Refused<ArgumentException>("in braces", orders.UpdateAsync(key, $"SET Lines[0].`{"Name"}` = {""}"));
        foreach (var wrong in (object?[])[2.5, "5", null, long.MaxValue])
            await Refused<ArgumentException>("cannot hold", orders.UpdateAsync(key, $"SET Count = {wrong}"));
        await Refused<ArgumentException>("cannot hold", orders.DeleteAsync(key, $"Count IN ({new List<int> { 5 }})"));
        await Refused<ArgumentException>("null only", orders.DeleteAsync(key, $"Coupon IN ({null}, {"x"})"));
        await Refused<ArgumentException>("surrogate", orders.GetAsync(new("\ud800", 1)));
        await Refused<ArgumentException>("surrogate", orders.PutAsync(new Order("\ud800", 1)));
        await Refused<ArgumentException>("Customer and Number", orders.GetAsync("anna"));
        await Refused<ArgumentException>("cursor", orders.ScanAsync(new() { Cursor = "nonsense" }));
        await Refused<KvException>("Syntax error", orders.UpdateAsync(key, $"Count = {1}"));
        await Refused<KvException>("Item size", orders.PutAsync(new Order("anna", 1) { Coupon = new string('x', 500_000) }));
        await Refused<KvException>("There is no table 'missing'", Client.Table<Order>("missing").GetAsync(key));
        Assert.Equal(5, (await orders.GetAsync(key))!.Count);

        static async Task Refused<TException>(string text, Task call)
            where TException : Exception
        {
            var refusal = await Assert.ThrowsAsync<TException>(() => call);
            Assert.Contains(text, refusal.Message);
            Assert.Contains("Nothing was", refusal.Message);
        }
    }

    [Fact]
    public async Task An_update_whose_result_does_not_fit_the_type_says_that_it_was_applied()
    {
        var orders = await Orders("mistyped");
        await orders.PutAsync(new Order("anna", 1) { Count = int.MaxValue });

        var update = await Assert.ThrowsAsync<KvException>(() => orders.UpdateAsync(new("anna", 1), $"ADD Count {1}"));
        var read = await Assert.ThrowsAsync<KvException>(() => orders.GetAsync(new("anna", 1)));

        Assert.Equal((WriteStatus.Unknown, WriteStatus.WrongType), (update.Status, read.Status));
        Assert.Contains("The update was applied", update.Message);
    }

    private async Task<ITable<Order>> Orders(string name)
    {
        var table = Client.Table<Order>(name);
        await table.EnsureAsync(ByCustomer);
        return table;
    }

    private sealed record Line(string Name)
    {
        public HashSet<string> Forms { get; init; } = ["loose"];
    }

    private sealed record Reading([property: JsonConverter(typeof(JsonStringEnumConverter))] Stage Kind, DateTime At);

    private sealed record Order(string Customer, int Number)
    {
        public int Count { get; init; }

        public string? Coupon { get; init; } = "none";

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public Stage Status { get; init; } = Stage.Open;

        public HashSet<string> Tags { get; init; } = [];

        public List<Line> Lines { get; init; } = [];
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Circle), "circle")]
    private record Shape;

    private sealed record Circle(double Area) : Shape;

    private sealed record Everything(Guid Id)
    {
        public string Text { get; init; } = "\"Zoë\" <\0> 😀";

        public string? Nothing { get; init; }

        public bool Flag { get; init; } = true;

        public decimal Price { get; init; } = -12345678901234567890.12345678m;

        public double[] Measures { get; init; } = [0.1, 1e-7, 1e20, 0];

        public ulong Largest { get; init; } = ulong.MaxValue;

        public byte[] Bytes { get; init; } = [0, 255];

        public DateTimeOffset At { get; init; } = new(2027, 1, 1, 0, 0, 0, TimeSpan.FromHours(2));

        public SortedSet<int> Numbers { get; init; } = [-1, 2, 10];

        public HashSet<string> NoTags { get; init; } = [];

        public Dictionary<string, SortedSet<string>> Groups { get; init; } = new() { ["a"] = [], ["b"] = ["x", "y"] };

        public Shape Shape { get; init; } = new Circle(2.5);

        public List<Shape> Shapes { get; init; } = [];

        public TimeSpan? Takes { get; init; } = TimeSpan.FromDays(1);

        public int Count { get; init; } = 10;
    }
}
