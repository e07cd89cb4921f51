using System.Text;
using KvStore.Client;

// QuickStart HOST:PORT ...   with the remoting port of at least one node: ./kv up prints them.
if (args.Length == 0)
{
    Console.Error.WriteLine("usage: QuickStart HOST:PORT [HOST:PORT...]");
    return 2;
}

await using var client = await KvClient.ConnectAsync(args);

// A plain write takes the place of what is there. A failure is a result, not an exception, so every result is checked.
if (!Show("overwrite", await client.OverwriteAsync("fruit", "apple"))) return 1;
var fruit = await client.GetAsync("fruit");
Console.WriteLine($"fruit is {Describe(fruit)}, says {fruit.Tally}");
if (!fruit.IsKnown) return 1;

// A write that names what it is based on supersedes exactly that. A failed read has no context to name.
if (!Show("put with context", await client.PutAsync("fruit", "pear", fruit.Context))) return 1;

// Two writers that know nothing of each other: both values are kept, and whoever reads them merges them.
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

// In a session each read sees the writes before it, whichever nodes answer.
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
