using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Transactions;

namespace KvStore.Core.Decisions;

/// <summary>
/// Proposes the decisions of some transactions to their decider, and returns the chosen ones. It may be repeated, and runs on a
/// full disk, because reserved keys wait for it.
/// </summary>
internal sealed record Decide(ImmutableArray<(TransactionName Name, TransactionDecision Proposal)> Proposals) : RowRequest
{
    public const int MaxProposals = 256;

    public override bool IsRead => false;

    public override bool MayStoreValue => false;

    public static Decide? Read(ref FieldReader reader)
    {
        var count = reader.Items();
        if (count > MaxProposals) return null;
        var proposals = ImmutableArray.CreateBuilder<(TransactionName, TransactionDecision)>(count);
        while (proposals.Count < count)
        {
            var name = TransactionName.Read(ref reader);
            var proposal = TransactionDecision.Read(ref reader);
            if (proposal.Kind == DecisionKind.Expired) return null;
            proposals.Add((name, proposal));
        }
        return new Decide(proposals.MoveToImmutable());
    }

    /// <summary>Returns the chosen decisions in the order of the proposals, or null if the reply is malformed.</summary>
    public static TransactionDecision[]? ReadReply(ReadOnlyMemory<byte> reply)
    {
        var reader = new FieldReader(reply);
        var chosen = new TransactionDecision[reader.Items()];
        for (var i = 0; i < chosen.Length; i++) chosen[i] = TransactionDecision.Read(ref reader);
        return reader.IsDone ? chosen : null;
    }

    public override LogResult Run(BatchContext batch, in CallIdentity call)
    {
        var ledger = new DecisionLedger(batch);
        var reply = new FieldBuffer();
        reply.Count(Proposals.Length);
        foreach (var (name, proposal) in Proposals) ledger.Choose(name, proposal).Write(reply);
        // With a version, a call that fails after its batch was proposed is unknown.
        return Reply(reply.Written) with { Version = 1 };
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Count(Proposals.Length);
        foreach (var (name, proposal) in Proposals)
        {
            name.Write(fields);
            proposal.Write(fields);
        }
    }
}
