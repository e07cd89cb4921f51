using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>
/// Reads one partition's part of a Query or Scan, from one snapshot. The reply is a <see cref="Page"/>, also if the partition is
/// not enrolled, because entries of a global index may arrive before the schema.
/// <para>A consistent read first waits for the intents that it finds in its range, because their transactions may have committed.
/// It does not wait for later ones, so they cannot starve it.</para>
/// </summary>
/// <param name="Table">The table's id.</param>
/// <param name="Index">The index's id, or 0 for the items.</param>
/// <param name="Range">The <see cref="Positions"/>.</param>
/// <param name="Selection">What the page takes from the rows, and when it ends.</param>
internal sealed record ReadPage(ulong Table, uint Index, RowRange Range, PageSelection Selection) : TableCall
{
    public bool IsDescending { get; init; }

    public bool IsConsistent { get; init; }

    public override bool IsRead => true;

    public override bool Scans => !IsWaiting;

    /// <summary>It waits in batches, where it can start the recovery of old locks.</summary>
    public override Evaluation Evaluation => IsWaiting ? Evaluation.InBatch : Detached(IsConsistent);

    /// <summary>The transactions for which it waits. Null until it has found some, and empty once they have ended.</summary>
    private IReadOnlyList<TransactionId>? Awaited { get; init; }

    private bool IsWaiting => Awaited is { Count: > 0 };

    public static ReadPage ReadFields(ref FieldReader reader) => new(
        reader.Number(), (uint)reader.Count(uint.MaxValue), new RowRange(reader.Bytes().ToArray(), reader.Bytes().ToArray()),
        PageSelection.Read(ref reader))
    {
        IsDescending = reader.Flag(), IsConsistent = reader.Flag(),
    };

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        var fragment = tables.FragmentOf(Table);
        if (IsWaiting) return Wait(fragment);
        if (fragment.Schema?.HasDeleted(Index) == true) return Reply(CallOutcome.Outdated);
        var mayHaveToWait = IsConsistent && Awaited is null && fragment is { Schema: not null, State.Prepared.Count: > 0 };
        if (mayHaveToWait && Intents.Changing(fragment, MayRead) is [_, ..] awaited)
            return LogResult.Parked(this with { Awaited = awaited });

        var prefix = tables.Keys.Index(Table, Index);
        var page = new PageBuilder(Selection);
        foreach (var row in tables.Rows.Scan(new RowRange([.. prefix, .. Range.Begin], [.. prefix, .. Range.End]), IsDescending))
        {
            var entry = Item.FromStored(row.Value);
            try
            {
                page.Add(entry, Selection.FetchesItems ? ItemOf(fragment, entry) : null);
            }
            catch (TableException)
            {
                return Reply(CallOutcome.FilterTooCostly);
            }
            if (page.IsFull) break;
        }
        var result = page.Build();
        var reply = BeginReply(
            fragment.Schema is null ? CallOutcome.NotEnrolled : CallOutcome.Done,
            capacity: 256 + result.Items.Sum(item => item.Bytes.Length + 3));
        result.Write(reply);
        return Reply(reply.Written);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        fields.Count(Index);
        fields.Bytes(Range.Begin);
        fields.Bytes(Range.End);
        Selection.Write(fields);
        fields.Flag(IsDescending);
        fields.Flag(IsConsistent);
    }

    private LogResult Wait(Fragment fragment)
    {
        if (!Awaited!.Any(transaction => Intents.IsPrepared(fragment, transaction)))
            return LogResult.Done(new LogAnswer.ReadAdmitted { Continuation = this with { Awaited = [] } });
        Intents.Recover(fragment);
        return LogResult.Parked(this);
    }

    /// <summary>Whether the item at a position can be in the page. Its entry in a local index shares only its token.</summary>
    private bool MayRead(byte[] position)
    {
        if (Index == 0) return Range.Contains(position);
        var token = Positions.TokenIn(position).Value;
        return token >= Positions.TokenIn(Range.Begin).Value && token <= Positions.TokenIn(Range.End).Value;
    }

    private Item ItemOf(Fragment fragment, Item entry) =>
        (fragment.Schema?.Key.KeyOf(entry) is { } key ? fragment.Find(Positions.OfItem(Table, key)) : null)
        ?? throw new RowsUnavailableException(RowsProblem.Damaged);
}
