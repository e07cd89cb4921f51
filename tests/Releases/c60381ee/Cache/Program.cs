// Usage: Cache FOLDER PORT PORT PORT
// Runs an embedded node in each of three sites, and lets a bucket evict keys. The nodes back themselves up into FOLDER/backup.
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using KvStore.Client;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Hosting;

using var polls = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
const int Pages = 100;
string[] sites = ["east", "central", "west"];
var folder = args[0];
var ports = Array.ConvertAll(args[1..], int.Parse);
var backup = new KvStoreBackupOptions(Path.Combine(folder, "backup")) { Keep = TimeSpan.FromDays(1) };

var hosts = sites.Zip(ports, CreateHost).ToList();
await Task.WhenAll(hosts.Select(host => host.StartAsync()));
var clientOptions = new KvClientOptions
{
    ClusterName = "cache", Site = "west", ConnectTimeout = TimeSpan.FromMinutes(2), RequestTimeout = TimeSpan.FromMinutes(1),
};
// A request to an embedded node waits until the cluster has formed.
await hosts[0].Services.GetRequiredService<IKvClient>().Bucket<string>().GetAsync("greeting");
await using (var client = await KvClient.ConnectAsync([$"127.0.0.1:{ports[0]}"], clientOptions))
{
    var ring = await client.GetRingAsync();
    Console.WriteLine($"sites: {string.Join(' ', ring.Members.Select(member => member.Rack).Order())}");
    await Evict(client);
}

var manifests = Path.Combine(backup.Destination, "backups");
while (!Directory.Exists(manifests) || Directory.GetFiles(manifests, "*.json").Length == 0)
    await polls.WaitForNextTickAsync();
Console.WriteLine("the backup has a base");
await Task.WhenAll(hosts.Select(host => host.StopAsync()));

IHost CreateHost(string site, int port)
{
    var store = new KvStoreOptions
    {
        DataDirectory = Path.Combine(folder, site),
        Rack = site,
        Sites = sites,
        AutomaticMembership = true,
        RemoveAfter = TimeSpan.FromHours(1),
        Backup = backup,
        Client = new() { RequestTimeout = TimeSpan.FromMinutes(1) },
    };
    return new HostBuilder().ConfigureServices(services => services.AddKvStoreClient().Services.AddAkka("cache", akka => akka
        .AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)
        .AddHocon("kv-store.cluster.partitions = 64", HoconAddMode.Prepend)
        .WithRemoting("127.0.0.1", port)
        .WithClustering(new() { SeedNodes = [$"akka.tcp://cache@127.0.0.1:{ports[0]}"] })
        .WithKvStore(store))).Build();
}

async Task Evict(KvClient client)
{
    await client.EnsureBucketAsync("pages", BucketPolicy.LastWriterWins);
    var pages = client.Bucket<string>("pages");
    for (var page = 0; page < Pages; page++) await pages.SetAsync($"page:{page}", new string('x', 2000));

    var name = BucketName.Create("pages");
    Console.WriteLine($"limit: {(await client.LimitBucketAsync(name, 100_000, WhenFull.Evict)).Status}");
    var bucket = (await client.GetBucketsAsync()).Single(one => one.Name == name);
    Console.WriteLine($"{bucket.Name}: {bucket.WhenFull} above {bucket.MaxBytes} bytes");

    while (await pages.ListKeysAsync().CountAsync() == Pages)
        await polls.WaitForNextTickAsync();
    Console.WriteLine("pages were evicted");
}
