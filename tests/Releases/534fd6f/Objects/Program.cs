using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;

// Objects HOST:PORT ...   with the remoting port of at least one node.
await using var client = await KvClient.ConnectAsync(args);

await client.IncrementAsync("hits");
Console.WriteLine($"hits: {(await client.IncrementAsync("hits", 41)).Value}");

var first = await client.PutIfAbsentAsync("owner", "anna");
var second = await client.PutIfAbsentAsync("owner", "ben");
var owner = await client.GetAsync("owner");
var next = await client.PutIfUnchangedAsync("owner", "ben", owner.Context);
var stale = await client.DeleteIfUnchangedAsync("owner", owner.Context);
Console.WriteLine($"owner: {first.Status}, {second.Status}, {next.Status}, {stale.Status}");

var user = client.Hash("user:1");
await user.SetManyAsync([("name", "Anna"), ("city", "Oslo")]);
await user.ExpireAsync(TimeSpan.FromHours(1));
await foreach (var (field, value) in user.ReadAllAsync()) Console.WriteLine($"{field.Text}: {value.Text}");
var described = (await client.DescribeAsync("user:1")).Value!;
Console.WriteLine($"user:1 is a {described.Type} of {described.Size}, expires: {described.ExpiresAt is not null}");
Console.WriteLine($"as a value: {(await client.GetAsync("user:1")).Status}");
Console.WriteLine($"as a list: {(await client.List("user:1").PopFirstAsync()).Status}");

var jobs = client.List("jobs");
await jobs.PushManyAsync(["wash", "dry", "fold"]);
Console.WriteLine($"first job: {(await jobs.PopFirstAsync()).Value?.Text}, {(await jobs.CountAsync()).Value} left");

var tags = client.Set("tags");
Console.WriteLine($"new tags: {(await tags.AddManyAsync(["red", "green", "red"])).Value}");

var board = client.SortedSet("scores");
await board.AddManyAsync([("anna", 3), ("ben", 5)]);
await board.IncrementAsync("anna", 10);
foreach (var (member, score) in (await board.RangeAsync(0, 9, descending: true)).Value)
    Console.WriteLine($"{member.Text} has {score}");

var name = BucketName.Create("leases");
Console.WriteLine($"create: {(await client.CreatePlacedBucketAsync(name, KeyPlacement.Together, BucketPolicy.Strong)).Status}");
var lease = new StrongPutOptions { OnlyIfAbsent = true, ExpiresAt = DateTimeOffset.UtcNow.AddHours(1) };
var mine = await client.Strong(name).WriteAsync(Key.Of("printer"), "anna"u8.ToArray(), lease);
var late = await client.Strong(name).WriteAsync(Key.Of("printer"), "ben"u8.ToArray(), lease);
Console.WriteLine($"anna: {mine.Status}, ben: {late.Status}");
Console.WriteLine($"drop: {(await client.DropBucketAsync(name)).Status}");
