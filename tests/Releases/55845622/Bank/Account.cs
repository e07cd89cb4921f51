using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Bank;

/// <summary>An event-sourced account. It remembers the id of each deposit, so that a client can repeat one safely.</summary>
public sealed class Account : ReceivePersistentActor
{
    private const int EventsPerSnapshot = 100;

    private readonly HashSet<string> _deposits = [];
    private long _balance;

    public Account(string id)
    {
        PersistenceId = PersistenceIdOf(id);
        Recover<Deposited>(Apply);
        Recover<SnapshotOffer>(offer =>
        {
            var saved = (AccountState)offer.Snapshot;
            _balance = saved.Balance;
            _deposits.UnionWith(saved.Deposits);
        });
        Command<Deposit>(OnDeposit);
        Command<GetBalance>(_ => Reply());
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    public static string PersistenceIdOf(string account) => $"account-{account}";

    private void OnDeposit(Deposit deposit)
    {
        if (_deposits.Contains(deposit.Id))
        {
            Reply();
            return;
        }
        var deposited = new Deposited(deposit.Id, deposit.Amount);
        Persist(new Tagged(deposited, [Deposited.Tag]), _ =>
        {
            Apply(deposited);
            Reply();
            if (LastSequenceNr % EventsPerSnapshot == 0) SaveSnapshot(new AccountState(_balance, [.. _deposits]));
        });
    }

    private void Apply(Deposited deposited)
    {
        _deposits.Add(deposited.Id);
        _balance += deposited.Amount;
    }

    private void Reply() => Sender.Tell(new Balance(_balance, _deposits.Count));
}
