using System.Collections.Concurrent;
using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.Node.Tables;

/// <summary>
/// Reads and changes the catalogue, and caches definitions. A cached definition may be of any age, because the partitions refuse
/// an outdated one. Thread-safe.
/// <para>Invariant: no request is refused because of a cached definition, or because of the lack of one.</para>
/// </summary>
internal sealed class CatalogueClient(ITableSender sender)
{
    /// <summary>Suffices for the backfill of a small table. The SDKs' waiters poll only every 20 seconds.</summary>
    private static readonly TimeSpan UpdateWait = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, TableDefinition> _cache = new();
    private int _additions;

    public void Forget(string name) => _cache.TryRemove(name, out _);

    public async Task<CatalogueEntry?> Find(string name, bool isConsistent, TimeSpan deadline)
    {
        var reply = await Send(new FindTable(name, isConsistent), deadline);
        var entry = reply.Outcome == CallOutcome.Done ? reply.Read(CatalogueEntry.Read) : null;
        if (entry is { Table.Status: not TableStatus.Deleting }) Remember(entry.Table);
        else Forget(name);
        return entry;
    }

    /// <summary>
    /// Returns a definition that passes a check, and its result. Only a restore or import finds a table that is being created.
    /// </summary>
    public async ValueTask<(TableDefinition Table, T Result)> Resolve<T>(
        string name, Func<TableDefinition, T> check, TimeSpan deadline, bool isRestore = false)
    {
        if (_cache.TryGetValue(name, out var cached) && IsUsable(cached, isRestore) && Passes(cached, check, out var result))
            return (cached, result);
        var current = Usable(await Find(name, isConsistent: true, deadline), isRestore).Table;
        return (current, check(current));
    }

    /// <summary>Like <see cref="Resolve"/>, for a request that needs the enrolled partitions, which are not cached.</summary>
    public async Task<(CatalogueEntry Entry, T Result)> ResolveEntry<T>(
        string name, bool isConsistent, Func<TableDefinition, T> check, TimeSpan deadline)
    {
        if (!isConsistent && await Find(name, isConsistent, deadline) is { } recent && IsUsable(recent.Table, isRestore: false)
            && Passes(recent.Table, check, out var result))
            return (recent, result);
        var current = Usable(await Find(name, isConsistent: true, deadline), isRestore: false);
        return (current, check(current.Table));
    }

    /// <summary>Returns false if the table has been deleted.</summary>
    public async Task<bool> Enroll(TableDefinition table, PartitionId partition, TimeSpan deadline) =>
        (await Send(new EnrollPartition(table.Id, partition), deadline)).Outcome == CallOutcome.Done;

    public async Task<(IReadOnlyList<string> Names, bool HasMore)> List(string? after, int limit) =>
        (await Send(new ListTables(after ?? "", Math.Min(limit, TableLimits.Tables)), sender.NewDeadline()))
            .Read(ListTables.ReadReply);

    public async Task<TableDefinition> Create(TableDefinition table, byte[]? receipt)
    {
        var reply = await Send(new CreateTable(Limited(table)) { Receipt = receipt }, sender.NewDeadline());
        return reply.Outcome switch
        {
            CallOutcome.Done => Remember(reply.Read(DefinitionCodec.Read)),
            CallOutcome.NameInUse => throw TableFailures.NameInUse(table.Name),
            CallOutcome.TooManyStreams => throw TableFailures.TooManyStreams(),
            _ => throw TableFailures.TooManyTables(),
        };
    }

    /// <summary>Updates a table, or deletes it if the change sets that status. Returns null if there is no such table.</summary>
    public async Task<TableDefinition?> Change(string name, byte[]? receipt, Func<TableDefinition, TableDefinition> change)
    {
        var deadline = sender.NewDeadline();
        for (var attempts = 1; ; attempts++)
        {
            var entry = await Find(name, isConsistent: true, deadline);
            // If the entry shows the effect of an earlier attempt, the checks below would refuse this one.
            if (receipt is not null && await Send(new FindReceipt(receipt), deadline) is { Outcome: CallOutcome.Done } earlier)
                return earlier.Read(DefinitionCodec.Read);
            if (entry is not { Table: var current }) return null;
            if (current.Status == TableStatus.Deleting) throw TableFailures.BeingDeleted(name);
            var requested = change(current) with { Id = current.Id, Version = current.Version };
            var isDeletion = requested.Status == TableStatus.Deleting;
            var reply = await Send(new ChangeTable(isDeletion ? requested : Limited(requested)) { Receipt = receipt }, deadline);
            if (reply.Outcome == CallOutcome.OutboxFull) throw TableFailures.OutboxFull();
            if (reply.Outcome == CallOutcome.TooManyStreams) throw TableFailures.TooManyStreams();
            if (reply.Outcome == CallOutcome.Done)
            {
                var changed = reply.Read(DefinitionCodec.Read);
                Forget(name);
                if (changed.SchemaVersion != current.SchemaVersion)
                    await AwaitCompletion(changed, isDeletion ? deadline : sender.Now + UpdateWait);
                return changed;
            }
            if (!await sender.Pause(attempts, deadline)) throw TableFailures.TimedOut();
        }
    }

    private static bool Passes<T>(TableDefinition table, Func<TableDefinition, T> check, out T result)
    {
        try
        {
            result = check(table);
            return true;
        }
        catch (TableException)
        {
            result = default!;
            return false;
        }
    }

    /// <summary>As in DynamoDB, a table that is being created is not found. A client would see only some of its items.</summary>
    private static bool IsUsable(TableDefinition table, bool isRestore) =>
        table.Status != TableStatus.Deleting && (isRestore || table.Status != TableStatus.Creating);

    private static CatalogueEntry Usable(CatalogueEntry? entry, bool isRestore) =>
        entry is not null && IsUsable(entry.Table, isRestore) ? entry : throw new TableException(TableError.TableNotFound);

    private static TableDefinition Limited(TableDefinition table)
    {
        if (DefinitionCodec.Encode(table).Length > TableLimits.DefinitionBytes) throw TableFailures.DefinitionTooLarge();
        return table;
    }

    private async Task<CallReply> Send(TableCall call, TimeSpan deadline)
    {
        for (var attempts = 1; ; attempts++)
        {
            var reply = await sender.Send(CatalogueRows.Partition, call, deadline);
            if (reply.Outcome != CallOutcome.Repairing) return reply;
            if (!await sender.Pause(attempts, deadline)) throw TableFailures.Repairing();
        }
    }

    private async Task AwaitCompletion(TableDefinition table, TimeSpan until)
    {
        try
        {
            // The pause keeps the calls few if the leader has no room to hold their replies.
            for (var attempts = 1; (await Send(new AwaitTable(table.Id), until)).Outcome == CallOutcome.Pending; attempts++)
            {
                if (!await sender.Pause(attempts / 8, until)) return;
            }
        }
        catch (TableException)
        {
            // The change has been made, and completes without this node.
        }
    }

    /// <summary>Tables that other nodes have deleted would stay for ever, so the cache is cleared from time to time.</summary>
    private TableDefinition Remember(TableDefinition table)
    {
        if (!_cache.ContainsKey(table.Name) && Interlocked.Increment(ref _additions) % (2 * TableLimits.Tables) == 0)
            _cache.Clear();
        return _cache[table.Name] = table;
    }
}
