using KvStore.Client;
using KvStore.Simulator.Worlds;

namespace KvStore.Simulator.Applications;

/// <summary>
/// Uses the typed API as a shop does: it edits one cart, sells from one stock, places orders in transactions across
/// partitions, and appends to one document. Each call has its own number, so the final state shows whether it was applied.
/// </summary>
internal sealed class ShopWorkload(World world) : IApplicationWorkload
{
    public const string Table = "products";

    private const int Stock = 12;

    private static readonly BucketOptions<int[]> Union = new() { Merge = (one, other) => [.. one.Union(other).Order()] };
    private static readonly string Strong = RegisterClients.Bucket.Value;

    private readonly List<(Call Kind, WriteStatus Status)> _calls = [];
    private readonly List<long> _sold = [];
    private readonly Dictionary<Application, TimeSpan> _succeededAt = [];
    private bool _hasProduct;

    private enum Call
    {
        Edit,
        Sale,
        Order,
        StrongOrder,
        Review,
    }

    public int Operations => _calls.Count(call => call.Status == WriteStatus.Done);

    public async Task Run(Application application, CancellationToken stopped)
    {
        for (; !stopped.IsCancellationRequested; await application.Idle(TimeSpan.FromSeconds(2)))
        {
            var kind = (Call)application.Process.Random.Next(Enum.GetValues<Call>().Length);
            var number = _calls.Count;
            _calls.Add((kind, WriteStatus.Unknown));
            var status = await RequestObserver.Observe(StatusOf(Perform(application.Client, kind, number)));
            _calls[number] = (kind, status);
            if (status == WriteStatus.Done) _succeededAt[application] = world.Now;
        }
    }

    public bool HasProgressed(Application application, TimeSpan since) => _succeededAt.GetValueOrDefault(application) > since;

    public async Task<IEnumerable<string>> Check(Application reader)
    {
        IKvClient client = reader.Client;
        var violations = new List<string>();
        var cart = await client.Bucket(options: Union).GetAsync("shop:cart") ?? [];
        var reviews = _hasProduct ? (await ProductsOf(client).GetAsync("tea"))?.Reviews ?? [] : [];
        if (reviews.Distinct().Count() < reviews.Length) violations.Add($"repeated update: {string.Join(", ", reviews)}");
        foreach (var (number, (kind, status)) in _calls.Index().Where(call => call.Item.Kind != Call.Sale))
        {
            bool[] effects = kind switch
            {
                Call.Edit => [cart.Contains(number)],
                Call.Review => [reviews.Contains(number)],
                _ => await EffectsOfOrder(client, BucketOf(kind), number),
            };
            var isAllowed = status == WriteStatus.Unknown || effects[0] == (status == WriteStatus.Done);
            if (!isAllowed || effects.Distinct().Count() > 1)
                violations.Add($"wrong outcome: {kind} {number} was {status}, and its effects are {string.Join(", ", effects)}");
        }

        var sold = await client.Bucket<int>(Strong).GetAsync("shop:sold");
        var unknown = _calls.Count(call => call == (Call.Sale, WriteStatus.Unknown));
        if (sold < _sold.Count || sold > Math.Min(Stock, _sold.Count + unknown) || _sold.Distinct().Count() < _sold.Count)
            violations.Add($"wrong count: {sold} after the sales {string.Join(", ", _sold)} and {unknown} unknown ones");
        return violations;
    }

    private static string BucketOf(Call order) => order == Call.StrongOrder ? Strong : "default";

    private static ITable<Product> ProductsOf(IKvClient client) => client.Table<Product>(Table);

    private static async Task<WriteStatus> StatusOf(Task call)
    {
        try
        {
            await call;
            return WriteStatus.Done;
        }
        catch (KvException failure)
        {
            return failure.Status;
        }
    }

    private static async Task<bool[]> EffectsOfOrder(IKvClient client, string bucket, int number) =>
    [
        (await client.Bucket<int>(bucket).TryGetAsync($"shop:order{number}")).Found,
        (await client.ExecuteAsync(bucket, "SISMEMBER", "shop:orders", number)).AsInt64() == 1,
    ];

    private static async Task Edit(IBucket<int[]> carts, int item)
    {
        var cart = await carts.ReadAsync("shop:cart");
        await carts.WriteAsync("shop:cart", [.. cart.Value ?? [], item], cart.Context);
    }

    private static Task Order(IKvClient client, string bucket, int number) => client.TransactAsync(bucket, shop =>
    {
        shop.Put($"shop:order{number}", number);
        shop.Queue("SADD", "shop:orders", number);
        return Task.CompletedTask;
    });

    private Task Perform(IKvClient client, Call kind, int number) => kind switch
    {
        Call.Edit => Edit(client.Bucket(options: Union), number),
        Call.Sale => Sell(client.Bucket<int>(Strong)),
        Call.Review => Review(ProductsOf(client), number),
        _ => Order(client, BucketOf(kind), number),
    };

    private async Task Sell(IBucket<int> counts)
    {
        var sale = await counts.IncrementAsync("shop:sold", 1, new() { Maximum = Stock });
        if (sale.IsApplied) _sold.Add(sale.Value);
    }

    private async Task Review(ITable<Product> products, int number)
    {
        if (!_hasProduct)
        {
            await products.EnsureAsync(new TableSchema(nameof(Product.Name)));
            await products.TryAddAsync(new Product("tea", []));
            _hasProduct = true;
        }
        int[] added = [number];
        await products.UpdateAsync("tea", $"SET Reviews = list_append(Reviews, {added})");
    }

    private sealed record Product(string Name, int[] Reviews);
}
