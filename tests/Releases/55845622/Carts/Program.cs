// Usage: Carts HOST:PORT store   writes values of several types
//        Carts HOST:PORT use     prints those values, and changes some
using System.Text.Json.Serialization;
using KvStore.Client;
using KvStore.Hosting;
using Microsoft.Extensions.Caching.Distributed;

var builder = Host.CreateEmptyApplicationBuilder(new());
builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:kv", args[0])]);
builder.Services.AddKvStoreClient().BindConnectionString("kv");
builder.Services.AddKvStoreDistributedCache(options => options.KeyPrefix = "shop:");
using var host = builder.Build();
await host.StartAsync();

var client = host.Services.GetRequiredService<IKvClient>();
var cache = host.Services.GetRequiredService<IDistributedCache>();
await client.EnsureBucketAsync("carts");
var carts = client.Bucket("carts", new BucketOptions<string[]> { Merge = (one, other) => [.. one.Union(other)] });
var orders = client.Bucket<Order>("carts");
var prices = client.Bucket<decimal>("carts");
var farFuture = new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

if (args[1] == "store") await Store();
else await Use();
await host.StopAsync();

async Task Store()
{
    await carts.SetAsync("anna", ["milk"]);
    await prices.SetAsync("price:1", 2.50m);
    await prices.SetAsync("price:2", 4m);
    var order = new Order(new Guid("0f8fad5b-d9cb-469f-a165-70867728950e"), Stage.Paid, new Card("1234"))
    {
        Lines = [new Line("tea", 3), new Line("crème", 1)],
        Discounts = new() { [7] = 0.1 },
        Due = new DateOnly(2030, 1, 31),
    };
    await orders.SetAsync("order:1", order, farFuture);
    await cache.SetStringAsync("fixed", "hello", new DistributedCacheEntryOptions { AbsoluteExpiration = farFuture });
    await cache.SetStringAsync("sliding", "again", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromDays(25_000) });
}

async Task Use()
{
    Console.WriteLine(string.Join(", ", await carts.UpdateAsync("anna", old => [.. old ?? [], "tea"])));
    foreach (var (key, price) in (await prices.GetManyAsync(["price:1", "price:2", "price:3"])).OrderBy(pair => pair.Key))
        Console.WriteLine($"{key}: {price}");

    var order = await orders.UpdateAsync("order:1", old => old! with { Stage = Stage.Sent }, KeyExpiry.Keep);
    Console.WriteLine($"{order.Id} {order.Stage} {order.Payment} {order.Due:O}: {order.Pieces} pieces");
    Console.WriteLine($"{string.Join(", ", order.Lines)}; {string.Join(", ", order.Discounts)}");

    var attempts = client.Bucket<int>("carts");
    await attempts.SetAsync("attempts", 1, TimeSpan.FromMinutes(10));
    Console.WriteLine($"attempts: {await attempts.UpdateAsync("attempts", n => n + 1, KeyExpiry.Keep)}");

    Console.WriteLine($"cache: {await cache.GetStringAsync("fixed")} {await cache.GetStringAsync("sliding")}");
    await using var report = await client.AcquireLockAsync("report");
    Console.WriteLine($"lock is held: {report.IsHeld}");
}

internal enum Stage { New, Paid, Sent }

[JsonDerivedType(typeof(Card), "card")]
internal abstract record Payment;

internal sealed record Card(string LastDigits) : Payment;

internal sealed record Line(string Item, int Count);

internal sealed record Order(Guid Id, Stage Stage, Payment Payment)
{
    public IReadOnlyList<Line> Lines { get; init; } = [];

    public Dictionary<int, double> Discounts { get; set; } = [];

    public DateOnly? Due { get; init; }

    public int Pieces => Lines.Sum(line => line.Count);
}
