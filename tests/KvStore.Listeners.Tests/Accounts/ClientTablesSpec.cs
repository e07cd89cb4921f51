using KvStore.Client;
using KvStore.Node;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The .NET client's tables at a node with TLS and accounts, and in that node's own actor system.</summary>
public sealed class ClientTablesSpec(TlsAccountsFixture node) : IClassFixture<TlsAccountsFixture>
{
    private static readonly TableSchema Schema = new(nameof(Note.Id));

    private KvClient Embedded => Kv.Get(node.Node.Disk.ActorSystem).Client;

    [Theory]
    [InlineData("writer", "notes", true, true)]
    [InlineData("reader", "notes", true, false)]
    [InlineData("bucket-writer", "own-notes", false, false)]
    [InlineData("key-writer", "own-notes", true, true)]
    [InlineData("key-writer", "notes", false, false)]
    public async Task An_account_has_the_rights_that_it_has_at_the_DynamoDB_port(
        string account, string name, bool mayRead, bool mayWrite)
    {
        var stored = Embedded.Table<Note>(name);
        await stored.EnsureAsync(Schema);
        await stored.PutAsync(new Note("a", "old"));
        await using var client = await node.Connect(node.WithPassword(account));
        var table = client.Table<Note>(name);

        // With the keys known, each operation is checked by itself.
        client.KnownTables[name] = Embedded.KnownTables[name];
        await Expect(mayRead, table.GetAsync("a"), table.QueryAsync($"Id = {"a"}"), table.ScanAsync());
        await Expect(mayWrite, table.PutAsync(new Note("b", "")), table.UpdateAsync("a", $"SET Text = {"new"}"));
        await Expect(mayWrite, table.DeleteAsync("b"));
        await Expect(mayRead, table.EnsureAsync(Schema));

        Assert.Equal(mayWrite ? "new" : "old", (await stored.GetAsync("a"))!.Text);
    }

    [Fact]
    public async Task Only_an_admin_creates_a_table_and_both_attempts_are_audited()
    {
        // Audit entries are counted, so a late reply must not cause another attempt.
        var patience = WireConnection.Timeout;
        await using var writer = await node.Connect(node.WithCertificate("writer") with { AttemptTimeout = patience });
        await using var admin = await node.Connect(node.WithPassword("admin") with { AttemptTimeout = patience });

        await Expect(isAllowed: false, writer.Table<Note>("audited").EnsureAsync(Schema));
        await admin.Table<Note>("audited").EnsureAsync(Schema);

        var audited = await node.Node.Accounts.Audit.Read(9, entry => entry.Detail == "table=audited");
        Assert.Equal([("admin", "done"), ("writer", "denied")], audited.Select(entry => (entry.Account, entry.Outcome)).Order());
    }

    private static async Task Expect(bool isAllowed, params Task[] calls)
    {
        foreach (var call in calls)
        {
            if (isAllowed) await call;
            else Assert.StartsWith("NOPERM ", (await Assert.ThrowsAsync<KvException>(() => call)).Message);
        }
    }

    private sealed record Note(string Id, string Text);
}
