using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Transactions;

namespace KvStore.DynamoDb.Tables.Calls;

/// <summary>
/// The first phase of a transaction in a fragment that does not decide it. The items are locked only if no action fails. The
/// reply is a <see cref="PartResult"/>.
/// </summary>
internal sealed record PrepareItems(PartActions Part, PartitionId Decider) : RecordedCall
{
    public override bool MayStoreValue => Part.MayStoreValue;

    protected override LogResult Change(TableBatch tables)
    {
        var fragment = tables.FragmentOf(Part.Table);
        if (Part.Evaluate(fragment, out var result, out var actions) is { } refusal) return Reply(refusal);
        if (!result.HasError)
        {
            if (fragment.State.Prepared.Sum(part => part.Locks.Count) + actions.Count > ItemLimits.LockedItems)
                return Reply(CallOutcome.TooManyLocks);
            Intents.Prepare(fragment, new FragmentLocks(Part.Transaction, Decider, Part.TokenTag), actions);
        }
        return Reply(tables, CallOutcome.Done, result);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        Part.Write(fields);
        fields.Count(Decider.Value);
    }
}

/// <summary>Binds a token to its request, unless it is bound to another. Idempotent.</summary>
internal sealed record ClaimToken(RequestToken Token) : TableCall
{
    public override bool IsRead => false;

    /// <summary>A transaction can delete items when the disk is full.</summary>
    public override bool MayStoreValue => false;

    protected override LogResult Run(TableBatch tables, in CallIdentity call) =>
        Reply(new Ledger(tables).Claim(Token) ? CallOutcome.Done : CallOutcome.TokenMismatch);

    protected override void WriteFields(FieldBuffer fields) => Token.Write(fields);
}

/// <summary>
/// To the decider, before a request is refused: keeps the earlier requests with its token from committing. The reply is
/// <see cref="CallOutcome.Repeated"/> if one already has. Idempotent. Needs cluster version 7.
/// </summary>
/// <param name="Token">The token.</param>
/// <param name="Before">The coordinator's time. A request that arrives later may use the token again.</param>
internal sealed record CancelToken(RequestToken Token, long Before) : TableCall
{
    public override bool IsRead => false;

    public override bool MayStoreValue => false;

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        var ledger = new Ledger(tables);
        if (!ledger.IsCommitted(Token))
        {
            ledger.Cancel(Token, Before);
            return Reply(CallOutcome.Done);
        }

        // Success is reported only after the commits in the outbox have been applied.
        var applied = new ReplyHold.UntilDelivered([.. tables.Batch.Outbox.Newest], IsRequired: true);
        return Reply(CallOutcome.Repeated) with { Hold = applied };
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        Token.Write(fields);
        fields.Count(Before);
    }
}

/// <summary>Releases the locks of an attempt that its coordinator will not commit. Idempotent.</summary>
internal sealed record AbortItems(ulong Table, TransactionId Transaction) : TableCall
{
    public override bool IsRead => false;

    public override bool MayStoreValue => false;

    protected override LogResult Run(TableBatch tables, in CallIdentity call)
    {
        Intents.Release(tables.FragmentOf(Table), Transaction);
        return Reply(CallOutcome.Done);
    }

    protected override void WriteFields(FieldBuffer fields)
    {
        fields.Number(Table);
        Transaction.Write(fields);
    }
}

/// <summary>Waits a short time until the outbox has delivered what it holds now.</summary>
internal sealed record AwaitDeliveries : TableCall
{
    public override bool IsRead => true;

    protected override LogResult Run(TableBatch tables, in CallIdentity call) =>
        Reply(CallOutcome.Done) with { Hold = new ReplyHold.UntilDelivered([.. tables.Batch.Outbox.Newest], IsRequired: false) };

    protected override void WriteFields(FieldBuffer fields)
    {
    }
}
