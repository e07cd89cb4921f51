using System.Net;
using System.Net.Sockets;
using Amazon.Runtime;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.S3;
using KvStore.TestSupport.Processes;

namespace KvStore.Cli.Backups;

/// <summary>Runs the S3 client against SeaweedFS on loopback.</summary>
[Trait("Run", "Release")]
public sealed class S3StorageSpec
{
    [Fact]
    public async Task A_real_server_fences_writers_and_holds_a_continuous_backup()
    {
        using var server = await S3Server.Start();
        server.UseInThisProcess();
        using var storage = Open($"{server.Url}/a b+c/");
        using var cluster = new FollowedCluster(storage);
        var old = await cluster.Round("a", rounds: 2);
        var replaced = cluster.Follower;
        cluster.Restart();
        // The follower of an idle cluster meets the fence at its next commit, which it does not make in every round.
        cluster.Time.Advance(TimeSpan.FromSeconds(15));
        await Assert.ThrowsAsync<WriterReplacedException>(() => replaced.Step(CancellationToken.None));
        Assert.Equal("a a a", cluster.ValuesAt(old));

        cluster.Time.Advance(TimeSpan.FromDays(1));
        var kept = await cluster.Round("b", rounds: 2);
        Assert.Single(cluster.Writer.Prune(keep: 1, kept).Removed);
        Assert.Equal("b b b", cluster.ValuesAt(kept));
        Assert.Equal(cluster.Folder.Read().Files.Select(file => file.StoredAs).Order(), storage.List("files").Order());
        Assert.Empty(ArchiveVerification.Run(cluster.Folder).Damaged);

        using var many = Open($"{server.Url}/many");
        var names = Enumerable.Range(0, 1001).Select(i => $"{i:D4}").ToList();
        Parallel.ForEach(names, new ParallelOptions { MaxDegreeOfParallelism = 4 }, name => many.Put(name, []));
        Assert.Equal(names, many.List(""));

        await AssertDownloadsResume(server, many);

        using var unauthorized = Open(server.Url, secret: "wrong");
        Assert.Throws<ArchiveUnavailableException>(() => BackupFolder.Open(unauthorized));
        using var missing = Open("s3://no-such-bucket");
        Assert.ThrowsAny<BackupException>(() => BackupFolder.Open(missing));

        S3Storage Open(string url, string secret = S3Server.SecretKey) =>
            new(url, server.Endpoint, new BasicAWSCredentials(S3Server.AccessKey, secret), CancellationToken.None);
    }

    private static async Task AssertDownloadsResume(S3Server server, S3Storage direct)
    {
        var bytes = new byte[250_000];
        new Random(1).NextBytes(bytes);
        direct.Put("large", bytes);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        using var stop = new CancellationTokenSource();
        listener.Start();
        var relay = Task.Run(() => RelayAndCut(listener, server.Port, stop.Token));
        using var cut = new S3Storage(
            direct.Location, $"http://{listener.LocalEndpoint}", new BasicAWSCredentials(S3Server.AccessKey, S3Server.SecretKey),
            CancellationToken.None);
        using var received = new MemoryStream();

        Assert.NotNull(cut.Get("large", received.Write));
        Assert.Equal(bytes, received.ToArray());
        // The parts of two versions are never joined.
        Assert.Throws<ArchiveUnavailableException>(() => cut.Get("large", _ => direct.Put("large", new byte[bytes.Length])));

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => relay);
    }

    /// <summary>Closes each connection after 100,000 bytes of responses.</summary>
    private static async Task RelayAndCut(TcpListener listener, int port, CancellationToken stopped)
    {
        var buffer = new byte[100_000];
        while (true)
        {
            using var client = await listener.AcceptTcpClientAsync(stopped);
            using var upstream = new TcpClient("127.0.0.1", port);
            _ = client.GetStream().CopyToAsync(upstream.GetStream(), stopped);
            for (int left = buffer.Length, read = 1; left > 0 && read > 0; left -= read)
            {
                read = await upstream.GetStream().ReadAsync(buffer.AsMemory(0, left), stopped);
                await client.GetStream().WriteAsync(buffer.AsMemory(0, read), stopped);
            }
            client.Client.Shutdown(SocketShutdown.Send);
        }
    }
}
