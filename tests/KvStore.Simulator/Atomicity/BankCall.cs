using KvStore.Core.Calls;

namespace KvStore.Simulator.Atomicity;

/// <summary>A transaction on some accounts, as its client saw it.</summary>
/// <param name="Id">The entry that it appends to the journal of each account that it changes.</param>
/// <param name="Sent">The virtual time at which it was sent.</param>
/// <param name="Ended">The time at which the reply arrived, or the connection closed.</param>
/// <param name="Result">Its outcome.</param>
/// <param name="Accesses">One for each account.</param>
internal sealed record BankCall(string Id, TimeSpan Sent, TimeSpan Ended, RequestResult Result, BankCall.Access[] Accesses)
{
    public override string ToString() =>
        $"{Id} ({Result}, {Sent.TotalSeconds:0.000}..{Ended.TotalSeconds:0.000}: {string.Join(", ", Accesses.AsEnumerable())})";

    /// <param name="Account">The account.</param>
    /// <param name="Amount">What it adds; null for a read.</param>
    /// <param name="Seen">The balance and the length of the journal afterwards, if the transaction was acknowledged.</param>
    public sealed record Access(string Account, long? Amount, (long Balance, int Entries)? Seen = null)
    {
        public override string ToString() => $"{Account} {Amount:+0;-0} {Seen}";
    }
}
