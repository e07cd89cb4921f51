using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.DynamoDb.Tables.Transactions;

/// <summary>The locks that one transaction holds in a fragment. Owned by that fragment's state.</summary>
/// <param name="transaction">The attempt.</param>
/// <param name="decider">The partition whose <see cref="Ledger"/> decides it.</param>
/// <param name="tokenTag">The <see cref="RequestToken.Tag"/>; 0 if it has no token.</param>
internal sealed class FragmentLocks(TransactionId transaction, PartitionId decider, ulong tokenTag)
{
    public TransactionId Transaction => transaction;

    public PartitionId Decider => decider;

    public ulong TokenTag => tokenTag;

    /// <summary>The time at which the fragment asks for the decision, in milliseconds since 1970 (UTC); 0 once it has.</summary>
    public long AskAt { get; set; }

    /// <summary>The number of each action in its transaction, and the hash of its item's position.</summary>
    public List<(int Action, ulong Item)> Locks { get; } = [];

    public static FragmentLocks Read(ref FieldReader reader)
    {
        var part = new FragmentLocks(TransactionId.Read(ref reader), reader.Partition(), reader.Number())
        {
            AskAt = reader.Time(),
        };
        for (var left = reader.Items(); left > 0; left--) part.Locks.Add((reader.Action(), reader.Number()));
        return part;
    }

    public void Write(FieldBuffer fields)
    {
        transaction.Write(fields);
        fields.Count(decider.Value);
        fields.Number(tokenTag);
        fields.Count(AskAt);
        fields.Count(Locks.Count);
        foreach (var (action, item) in Locks)
        {
            fields.Count(action);
            fields.Number(item);
        }
    }
}
