using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Drawing;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.FSharp.Core;
using static KvStore.Client.Tests.StoredTypes;

namespace KvStore.Client.Tests;

/// <summary>The default serializer returns what was stored, or refuses it and names the member.</summary>
public sealed class JsonValueSerializerSpec
{
    [Fact]
    public void Public_fields_come_back()
    {
        Assert.Equal(("tea", 3), Copy(("tea", 3)));
        Assert.Equal((1, 2, 3, 4, 5, 6, 7, 8), Copy((1, 2, 3, 4, 5, 6, 7, 8)));
        Assert.Equal(new Vector3(1, 2, 3), Copy(new Box<Vector3?>(new Vector3(1, 2, 3))).Content);
    }

    [Fact]
    public void Properties_without_a_public_setter_come_back()
    {
        var account = Account.Open("anna");
        for (var i = 0; i < 3; i++) account = Copy(account.Deposit(10));

        Assert.Equal(("anna", 30, 3), (account.Owner, account.Balance, account.Deposits));
        Assert.Equal(new Amount(5), Copy(new Amount(5)));
        Assert.Equal(new Complex(1, 2), Copy(new Complex(1, 2)));
    }

    [Fact]
    public void A_collection_whose_comparer_would_be_lost_is_refused()
    {
        AssertRefused(new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "Tea" }, "has a comparer");
        AssertRefused(new[] { new SortedSet<int>(Comparer<int>.Create((a, b) => b - a)) }, "has a comparer");
        AssertRefused(new Catalog(new(StringComparer.OrdinalIgnoreCase)), "Catalog.Prices has a comparer");
        AssertRefused<IReadOnlyDictionary<string, int>>(
            new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase).AsReadOnly(), "has a comparer");
        AssertRefused<Dictionary<string, string>>(new Headers(), "has a comparer");
        AssertRefused(new Ranking(isDescending: true) { Scores = { 1, 2 } }, "Ranking.Scores has a comparer");
        AssertUnchanged(new Ranking { Scores = { 1, 2 } });
        AssertUnchanged(new Headers { ["Accept"] = "*" });
        AssertUnchanged(new Catalog(new(StringComparer.Ordinal) { ["Tea"] = 3 }));
        AssertUnchanged(new SortedSet<string> { "tea" });
    }

    [Fact]
    public void Collections_without_a_setter_come_back_with_their_comparers_and_without_their_initial_items()
    {
        var cart = new Cart { Items = { "tea" }, Prices = { ["Tea"] = 3 } };
        cart.Note("gift");

        var copy = Copy(cart);

        Assert.Equal(["bag", "tea"], copy.Items);
        Assert.Equal(3, copy.Prices["TEA"]);
        Assert.Equal(["gift"], copy.Notes);
        Assert.Equal(["gift"], copy.Tags);
    }

    [Fact]
    public void A_collection_that_instances_share_is_not_changed()
    {
        var admin = new User();
        admin.Grant("admin");
        var editor = new NamedUser("anna");
        editor.Grant("editor");

        var storedAdmin = Copy(admin);
        var storedEditor = Copy(editor);

        Assert.Equal(["reader", "admin", "admin"], storedAdmin.Roles.Concat(storedAdmin.Groups));
        Assert.Equal(["reader", "editor", "editor"], storedEditor.Roles.Concat(storedEditor.Groups));
        Assert.Equal(["reader"], new User().Roles.Concat(new User().Groups));
    }

    [Fact]
    public void A_shared_collection_is_not_changed_through_a_setter_or_a_wrapper()
    {
        var admin = new Member { Plan = "pro" };
        admin.Grant("admin");

        Assert.Equal(["read", "admin"], Copy(admin).Rights);
        Assert.Equal(["edit"], Read<Member>("""{"wrapped":["edit"]}""").Wrapped);
        Assert.Equal(["read"], new Member { Plan = "pro" }.Rights);
    }

    [Fact]
    public void A_restored_collection_has_its_comparer_and_the_handlers_of_its_owner()
    {
        var basket = new Basket();
        basket.Offer("Tea");

        var copy = Copy(basket);
        var before = copy.Changes;
        copy.Items.Add("tea");

        Assert.Equal(before + 1, copy.Changes);
        Assert.Equal(1, copy.Prices["TEA"]);
    }

    [Fact]
    public void An_ignored_property_exempts_a_field_only_if_it_stands_for_that_field()
    {
        var ticket = new Ticket();
        ticket.Close();
        AssertUnchanged(ticket);

        ticket.Note("call back");
        AssertRefused(ticket, "Ticket._notes is not stored");
    }

    [Fact]
    public void Neither_equal_JSON_nor_Equals_proves_that_a_value_comes_back()
    {
        var meeting = new Meeting();
        meeting.MoveTo(new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.FromHours(2)));

        AssertRefused(meeting, "Meeting._start is not stored");
        AssertRefused(new Box<Uri>(new("/var/report.pdf")), "Content would be read with another value");
        AssertRefused(new Box<object>(new JsonObject()), "holds a JsonObject");
    }

    [Fact]
    public void A_big_integer_comes_back()
    {
        var large = BigInteger.Pow(-7, 99);
        Assert.Equal(large, Copy(large));
        Assert.Equal(large, Copy(new Dictionary<BigInteger, BigInteger> { [large] = large })[large]);
    }

    [Fact]
    public void Stacks_keep_their_order()
    {
        Assert.Equal([3, 2, 1], Copy(new Stack<int>([1, 2, 3])));
        Assert.Equal([3, 2, 1], Copy(new Box<ConcurrentStack<int>>(new([1, 2, 3]))).Content);
        Assert.Empty(Copy(new ConcurrentStack<int>()));
    }

    [Fact]
    public void A_listed_derived_type_comes_back() => Assert.Equal([new Circle(2)], Copy<Shape[]>([new Circle(2)]));

    [Fact]
    public void A_derived_type_that_is_not_listed_is_refused_wherever_it_is()
    {
        Animal dog = new Dog("Rex", "pug");
        AssertRefused(dog, "Animal holds a Dog");
        AssertRefused(new Box<Animal>(dog), "Box<Animal>.Content holds a Dog");
        AssertRefused(new Box<List<Animal>>([dog]), "Box<List<Animal>>.Content holds a Dog");
        AssertRefused(new Dictionary<int, Animal> { [1] = dog }, "holds a Dog");
        AssertRefused<Shape>(new Square(1), "Shape holds a Square");
        Assert.Equal(new Animal("Tom"), Copy(new Animal("Tom")));
    }

    [Fact]
    public void An_object_member_takes_only_what_a_read_returns()
    {
        AssertRefused(new Box<object>(1), "Box<Object>.Content holds a Int32");
        AssertRefused(new Dictionary<string, object> { ["a"] = "b" }, "holds a String");
        Assert.Equal("1", $"{Copy(Read<Box<object>>("""{"content":1}""")).Content}");
    }

    [Fact]
    public void A_type_that_can_never_be_read_is_refused_even_while_its_member_is_empty()
    {
        AssertRefused(new Box<IComparable?>(null), "Box<IComparable>.Content has the abstract type");
        AssertRefused(new Box<ImmutableStack<int>>([]), ".Content has the type ImmutableStack<Int32>");
        AssertRefused(new Box<ConcurrentBag<int>>([]), ".Content has the type ConcurrentBag<Int32>");
        AssertRefused(new Box<Dictionary<Animal, int>>([]), ".Content has keys of the type Animal");
        AssertRefused(new Box<Dictionary<object, int>>([]), ".Content has keys of the type Object");
        AssertRefused(new Box<Rune>(default), ".Content keeps its data in Rune.");
        AssertRefused(new Box<Renamed?>(null), "parameter 'given' matches no property");
        AssertRefused(new Page(), "Page.Total belongs to a collection");
    }

    [Fact]
    public void State_that_no_member_exposes_is_refused()
    {
        var counter = new Tally();
        counter.Add();
        AssertRefused(counter, "Tally._count is not stored");
        AssertRefused(Results.Of(new CountedPage(57)), "Results._page is not stored");
        AssertRefused(new Box<StringBuilder>(new("text")), "StringBuilder.");
        AssertRefused<List<int>>(new Page(), "Page.Total");
    }

    [Fact]
    public void A_member_that_a_constructor_or_a_setter_would_change_is_refused()
    {
        AssertRefused(new Price(100), "Price.Amount would be read with another value");
        AssertRefused(new Undo(new([1, 2, 3])), "Undo.Steps would be read with another value");
        AssertRefused(new Player { MaxHealth = 150, Health = 120 }, "Player.Health would be read with another value");
        AssertRefused(new Period { To = 2, From = 1 }, "cannot be read back (It ends earlier)");
        AssertUnchanged(new Player { Health = 80 });
    }

    [Fact]
    public void A_changed_member_is_found_in_any_collection()
    {
        AssertRefused(new List<Price> { new(100) }, "Price.Amount");
        AssertRefused(new HashSet<Price> { new(100) }, "Price.Amount");
        AssertRefused(new Dictionary<int, Price> { [1] = new(100) }, "Price.Amount");
        AssertRefused(Enumerable.Range(1, 2).Where(amount => amount > 0).Select(amount => new Price(amount)), "Price.Amount");
        AssertRefused(new ReadOnlyMemory<Price>([new(100)]), "Price.Amount");
    }

    [Fact]
    public void Items_and_keys_that_their_owner_would_change_are_refused()
    {
        AssertRefused(new Scopes(["read"], [], []), "Scopes.Query");
        AssertRefused(new Scopes([], ["read"], []), "Scopes.Set");
        AssertRefused(new Scopes([], [], new() { ["read"] = 1 }), "Scopes.Keys");
        AssertRefused(new Preferences { Others = new() { ["role"] = JsonElement.Parse("null") } }, "Preferences.");
    }

    [Fact]
    public void A_lazy_field_is_refused_only_if_it_holds_data_of_its_own()
    {
        var letter = new Letter();
        AssertUnchanged(letter);
        letter.Text = "tea";
        Assert.Equal(3, letter.Measure());
        AssertUnchanged(letter);

        letter.WriteDraft("coffee");
        AssertRefused(letter, "Letter._draft is not stored");
        Assert.Equal("coffee", letter.ReadDraft());
        AssertRefused(letter, "Letter._draft is not stored");
    }

    [Fact]
    public void The_value_of_an_option_is_checked()
    {
        AssertRefused(FSharpOption<Animal>.Some(new Dog("Rex", "pug")), "holds a Dog");
        AssertRefused(FSharpValueOption<Price>.Some(new Price(100)), "Price.Amount");
        AssertUnchanged(new Box<FSharpOption<int>>(FSharpOption<int>.Some(0)));
        AssertUnchanged(new Box<FSharpValueOption<int>>(FSharpValueOption<int>.Some(0)));
        AssertUnchanged(new Box<FSharpValueOption<int>>(FSharpValueOption<int>.None));
    }

    [Fact]
    public void A_JSON_object_that_the_options_cannot_read_is_refused()
    {
        AssertRefused(JsonNode.Parse("""[{ "id": 1, "ID": 2 }]"""), "differ only in case");
        AssertUnchanged(JsonNode.Parse("""[{ "id": 1 }, { "ID": 2 }]"""));
    }

    [Fact]
    public void A_member_that_is_left_out_is_refused_if_it_has_another_initial_value()
    {
        AssertRefused(new Preferences { IsEnabled = false }, "Preferences.IsEnabled would be read with another value");
        AssertRefused(new Preferences { Role = null }, "Preferences.Role would be read with another value");
        AssertUnchanged(new Preferences { Others = [] });
    }

    [Fact]
    public void A_collection_class_is_refused_if_it_would_lose_a_member_without_a_setter()
    {
        AssertRefused(new CountedPage(57), "belongs to a collection");
        AssertRefused<IReadOnlyList<int>>(new CountedPage(57), "CountedPage.Total belongs to a collection");
        AssertRefused<List<int>>(new FirstPage(pages: 2), "belongs to a collection");
        AssertUnchanged(new CountedPage { 1, 2 });
    }

    [Fact]
    public void A_copy_may_differ_in_what_is_no_part_of_the_value()
    {
        var players = Enumerable.Range(1, 50).Select(health => new Player { Health = health }).ToList();
        Assert.Equal(50, Copy(players.ToImmutableHashSet()).Count);
        Assert.Equal(50, Copy(new ConcurrentDictionary<int, Player>(players.ToDictionary(one => 97 * one.Health))).Count);
        AssertUnchanged(new Box<byte[]>([1, 2]));
        AssertUnchanged(new Box<JsonElement?>(JsonElement.Parse("""{ "a": [1] }""")));
        Assert.Equal("\uFFFD", Copy(new Box<string>("\uD800")).Content);
    }

    [Fact]
    public void A_value_that_cannot_be_compared_with_its_copy_is_refused()
    {
        AssertRefused(Drain(new Queue<Player>([new()])), "yields other items each time");
        AssertRefused(new PriorityQueue<string, int>([("tea", 1)]), "PriorityQueue<String, Int32>");

        static IEnumerable<Player> Drain(Queue<Player> queue)
        {
            while (queue.TryDequeue(out var next)) yield return next;
        }
    }

    [Fact]
    public void Types_that_System_Text_Json_restores_by_itself_are_stored_as_it_stores_them()
    {
        AssertUnchanged(new Temperature { Celsius = 20, Readings = [-1, 2], Scratch = 5 });
        AssertUnchanged(new { Name = "tea", Sizes = Enumerable.Range(1, 2) });
        AssertUnchanged(Tuple.Create(1, KeyValuePair.Create("a", new Uri("http://example.org/"))));
        AssertUnchanged(new Box<Rectangle>(new(1, 2, 3, 4)));
        AssertUnchanged(new Box<ImmutableDictionary<Guid, DayOfWeek[]>>(
            ImmutableDictionary<Guid, DayOfWeek[]>.Empty.Add(Guid.Empty, [DayOfWeek.Friday])));
        AssertUnchanged(new Box<Memory<int>>(new([1])));
        AssertUnchanged(new Box<Queue<DateOnly?>>(new([DateOnly.MinValue, null])));
        AssertUnchanged(new Link { Next = new Link() });
    }

    [Fact]
    public void Values_of_release_0_5_0_stay_readable()
    {
        Assert.Equal((null, 0), Read<(string?, int)>("{}"));
        Assert.Equal(5, Read<Account>("""{"owner":"anna","balance":5}""").Balance);
        Assert.Equal([3, 2, 1], Read<Stack<int>>("[3,2,1]"));
        Assert.Equal(0, Read<Box<BigInteger>>("""{"content":{"isZero":false,"sign":1}}""").Content);
        Assert.Equal("anna", Read<Unwritable>("""{"name":"anna","items":[1]}""").Name);
        AssertRefused(new Unwritable(), "Unwritable.Items");
    }

    [Fact]
    public void The_options_of_an_application_get_the_same_treatment()
    {
        var reflected = new JsonValueSerializer<(int, int)>(new JsonSerializerOptions());
        Assert.Equal((1, 2), reflected.Deserialize(reflected.Serialize((1, 2))));

        var generated = new JsonValueSerializer<Box<Cart>>(GeneratedContracts.Default.Options);
        var copy = generated.Deserialize(generated.Serialize(new Box<Cart>(new Cart { Items = { "tea" } })));
        Assert.Equal(["bag", "tea"], copy.Content.Items);

        var preserving = new JsonValueSerializer<Link>(new() { ReferenceHandler = ReferenceHandler.Preserve });
        var cycle = new Link();
        cycle.Next = cycle;
        cycle = preserving.Deserialize(preserving.Serialize(cycle));
        Assert.Same(cycle, cycle.Next);
    }

    private static T Copy<T>(T value) => Read<T>(Write(value));

    private static string Write<T>(T value) => Encoding.UTF8.GetString(new JsonValueSerializer<T>().Serialize(value).Span);

    private static T Read<T>(string json) => new JsonValueSerializer<T>().Deserialize(Encoding.UTF8.GetBytes(json));

    private static void AssertRefused<T>(T value, string expected) =>
        Assert.Contains(expected, Assert.Throws<NotSupportedException>(() => Write(value)).Message, StringComparison.Ordinal);

    private static void AssertUnchanged<T>(T value)
    {
        var plain = JsonSerializer.Serialize(value, JsonSerializerOptions.Web);
        Assert.Equal(plain, Write(value));
        Assert.Equal(plain, Write(Read<T>(plain)));
    }

    private sealed record Catalog(Dictionary<string, int> Prices);

    private sealed class Unwritable
    {
        public string Name { get; set; } = "";

        public ReadOnlyCollection<int> Items { get; } = new([]);
    }
}
