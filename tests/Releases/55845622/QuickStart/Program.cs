using System.Text;
using KvStore.Client;

// Usage: QuickStart HOST:PORT ...
// Pass the remoting port of at least one node. ./kv up prints the ports.
if (args.Length == 0)
{
    Console.Error.WriteLine("usage: QuickStart HOST:PORT [HOST:PORT...]");
    return 2;
}

await using var client = await KvClient.ConnectAsync(args);

// An overwrite replaces the current value. A failure is a result, not an exception, so every result is checked.
if (!Show("overwrite", await client.OverwriteAsync("fruit", "apple"))) return 1;
var fruit = await client.GetAsync("fruit");
Console.WriteLine($"fruit is {Describe(fruit)}, says {fruit.Tally}");
if (!fruit.IsKnown) return 1;

// A write with a context supersedes exactly the versions that were read. A failed read has no context.
if (!Show("put with context", await client.PutAsync("fruit", "pear", fruit.Context))) return 1;

// Two concurrent writes: both values are kept as siblings, and the reader merges them.
if (!Check(await client.PutAsync("basket", "bread")) || !Check(await client.PutAsync("basket", "milk"))) return 1;
var basket = await client.GetAsync("basket");
if (!basket.IsFound)
{
    Console.WriteLine($"basket is {Describe(basket)}");
    return 1;
}
var items = basket.Siblings.Select(value => Encoding.UTF8.GetString(value.Span)).Order().ToList();
Console.WriteLine($"basket has {items.Count} siblings: {string.Join(" and ", items)}");
if (!Show("merge", await client.PutAsync("basket", string.Join(", ", items), basket.Context))) return 1;
Console.WriteLine($"basket is {Describe(await client.GetAsync("basket"))}");

// In a session each read sees the writes before it, whichever nodes serve it.
var session = new KvSession();
if (!Check(await client.OverwriteAsync("visits", "1", new PutOptions { Session = session }))) return 1;
Console.WriteLine($"visits is {Describe(await client.GetAsync("visits", new GetOptions { Session = session }))}");

foreach (var key in (string[])["fruit", "basket", "visits"])
    if (!Check(await client.DeleteAsync(key))) return 1;
Console.WriteLine($"fruit is {Describe(await client.GetAsync("fruit"))}");
return 0;

static bool Show(string what, WriteResult result)
{
    Console.WriteLine($"{what}: {result.Status}");
    return Check(result);
}

static bool Check(WriteResult result)
{
    if (!result.IsDone) Console.Error.WriteLine(result.Problem);
    return result.IsDone;
}

// Text throws unless the key has exactly one value.
static string Describe(ReadResult read) => read.Siblings.Count switch
{
    0 => $"{read.Status} {read.Problem}".TrimEnd(),
    1 => read.Text,
    var count => $"{count} siblings",
};
