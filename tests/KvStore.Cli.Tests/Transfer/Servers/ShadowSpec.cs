using KvStore.Transfer;
using KvStore.Transfer.Following;
using StreamContent = KvStore.Redis.Commands.Streams.StreamContent;

namespace KvStore.Cli.Transfer.Servers;

/// <summary>Tests what a replication stream and its snapshots do to the shadow copy, and to its queue.</summary>
public sealed class ShadowSpec
{
    private const string A = "000161" + "0131", B = "000162" + "0132", C = "000163" + "0133";

    private static readonly string LargeList = $"RPUSH list {string.Join(' ', Enumerable.Range(0, 2000))}";

    [Fact]
    public void After_a_restart_the_stream_continues_at_the_last_commit_and_in_its_database()
    {
        using var shadow = new TestShadow();
        shadow.Commit("SELECT 2", "INCR n");
        shadow.Run("MULTI", "INCR n");

        shadow.Restart();
        Assert.Equal(new StreamPosition("history", Offset: 2, Database: 2), shadow.Shadow[0].Position);
        shadow.Commit("MULTI", "INCR n", "EXEC");

        Assert.Equal("2", shadow.Text("n", database: 2));
        Assert.Equal(["n"], shadow.TakeChanges());
    }

    [Fact]
    public void Repeated_commands_give_the_elements_of_a_list_the_same_names()
    {
        using var first = new TestShadow();
        using var second = new TestShadow();

        first.Commit("RPUSH list a", "LPUSH list b");
        second.Commit("RPUSH list a");
        second.Commit("LPUSH list b");

        Assert.Equal(NamesIn(first), NamesIn(second));

        static IEnumerable<string> NamesIn(TestShadow shadow) =>
            shadow.Read("list").Members!.From(0).Select(member => Convert.ToHexString(member.Name.Span));
    }

    [Fact]
    public void A_key_or_field_does_not_expire_before_its_renewal_arrives()
    {
        using var shadow = new TestShadow();
        shadow.Commit("SET session a PXAT 5", "HSET hash f 1", "HPEXPIREAT hash 5 FIELDS 1 f");

        shadow.Commit("PEXPIREAT session 9000000", "HSET hash g 2", "HPERSIST hash FIELDS 1 f");

        Assert.Equal(("a", 9_000_000), (shadow.Text("session"), shadow.Read("session").ExpiresAt));
        Assert.Equal("1 2", shadow.Text("hash"));
    }

    [Theory]
    [InlineData("DEL key", TestShadow.Now, 0)]
    [InlineData("DEL key", TestShadow.Now + 60_000, 1)]
    [InlineData("HDEL hash f", TestShadow.Now, 0)]
    [InlineData("HDEL hash f", TestShadow.Now + 60_000, 1)]
    public void A_delete_counts_as_the_write_of_a_client_unless_the_expiry_is_due(string delete, long expiresAt, long writes)
    {
        using var shadow = new TestShadow();
        shadow.Commit($"SET key a PXAT {expiresAt}", $"HSETEX hash PXAT {expiresAt} FIELDS 1 f 1");
        var before = shadow.Writes;

        shadow.Commit(delete);

        Assert.Equal(writes, shadow.Writes - before);
    }

    [Fact]
    public void Only_the_changed_members_of_a_large_collection_are_queued_unless_it_was_replaced()
    {
        using var shadow = new TestShadow();
        shadow.Commit(LargeList);
        Assert.Equal(["list"], shadow.TakeChanges());

        shadow.Commit("LPOP list 2");
        shadow.Commit("RPUSH list x");
        Assert.Equal(["list+3"], shadow.TakeChanges());

        shadow.Commit("LPOP list");
        shadow.Commit("RENAME list other", "COPY other list", "RPOP other");
        Assert.Equal(["list", "other"], shadow.TakeChanges());
        Assert.Equal($"{shadow.Text("other")} x", shadow.Text("list"));
    }

    [Fact]
    public void Keys_that_are_not_selected_are_kept_but_not_queued()
    {
        using var shadow = new TestShadow(skipsRefused: false, "shop:*");

        shadow.Commit("SET draft a", "JSON.SET document $ 1");
        shadow.Commit("RENAME draft shop:page");

        Assert.Equal(["shop:page"], shadow.TakeChanges());
        Assert.Equal("a", shadow.Text("shop:page"));
    }

    [Fact]
    public void A_flush_queues_each_key_of_its_database()
    {
        using var shadow = new TestShadow();
        shadow.Commit("SET a 1", LargeList, "SET b 2", "MOVE b 1");
        shadow.TakeChanges();

        shadow.Commit("FLUSHDB", "SET c 3");

        Assert.Equal(["a", "c", "list"], shadow.TakeChanges());
        Assert.Equal((null, null, "2"), (shadow.Text("a"), shadow.Text("list"), shadow.Text("b", database: 1)));
        Assert.NotNull(shadow.Shadow[0].Position);
    }

    [Fact]
    public void A_later_snapshot_queues_only_its_differences()
    {
        using var shadow = new TestShadow();
        shadow.Load(A + B);
        shadow.Commit("SET changed 1");
        shadow.TakeChanges();

        shadow.Load(A + C + "0007" + Convert.ToHexString("changed"u8) + "0139");

        Assert.Equal(["b", "c", "changed"], shadow.TakeChanges());
        Assert.Equal(("1", null, "9"), (shadow.Text("a"), shadow.Text("b"), shadow.Text("changed")));
    }

    [Theory]
    [InlineData("")]
    [InlineData(A)]
    public void A_snapshot_that_lacks_nearly_all_keys_changes_nothing(string records)
    {
        using var shadow = new TestShadow();
        shadow.Commit([.. Enumerable.Range(0, 20).Select(number => $"SET k{number} 1"), "SET a 500"]);
        shadow.TakeChanges();

        var refusal = Assert.Throws<TransferAbortedException>(() => shadow.Load(records));

        Assert.Contains("--accept-risk", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(shadow.TakeChanges());
        Assert.Equal("500", shadow.Text("a"));
    }

    [Fact]
    public void A_key_of_a_module_stops_the_import_and_is_named()
    {
        using var shadow = new TestShadow();

        var refusal = Assert.Throws<TransferAbortedException>(() => shadow.Commit("JSON.SET document $ 1"));

        Assert.Contains("key 'document' of database 0", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_skipped_key_stays_out_until_it_is_replaced()
    {
        using var shadow = new TestShadow(skipsRefused: true);
        shadow.Commit("HSET hash f 1", "SET text 1");
        shadow.TakeChanges();
        var oversized = new string('x', 9 << 20);

        shadow.Commit($"HSET hash large {oversized}", $"APPEND text {oversized}");
        Assert.Equal(["hash", "text"], shadow.TakeChanges());
        shadow.Commit("HSET hash g 2", "APPEND text 2");
        Assert.Equal((null, null, 2), (shadow.Text("hash"), shadow.Text("text"), shadow.Shadow.CountSkipped()));

        shadow.Commit("DEL hash", "HSET hash h 3", "SET text 3");
        Assert.Equal(("3", "3", 0), (shadow.Text("hash"), shadow.Text("text"), shadow.Shadow.CountSkipped()));
        Assert.Equal(2, shadow.Remarks.Count);
    }

    [Theory]
    [InlineData("SWAPDB 0 1")]
    [InlineData("LSET absent 0 a")]
    [InlineData("SORT users BY name:* ALPHA STORE sorted")]
    public void A_command_that_cannot_be_repeated_is_not_passed_over(string command)
    {
        using var shadow = new TestShadow();

        Assert.Throws<ReplayException>(() => shadow.Run(command));
    }

    [Theory]
    [InlineData("XADD s IDMP producer m 9-0 f 3", 3)]
    [InlineData("XADD s MAXLEN = 1 LIMIT 1 9-0 f 3", 1)]
    [InlineData("XTRIM s MAXLEN = 1 LIMIT 100", 1)]
    public void The_forms_of_stream_commands_that_only_replicas_get_are_repeated(string command, long length)
    {
        using var shadow = new TestShadow();

        shadow.Commit("XADD s IDMP producer m 5-0 f 1", "XADD s 6-0 f 2", command);

        Assert.Equal(length, StreamContent.Of(shadow.Read("s").Members!).Length);
    }
}
