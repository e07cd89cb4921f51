using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Strong;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Reports the reservations that a member has stored for longer than their coordinators should need. It counts its checks instead
/// of reading a clock, which ignores a pause of this node. Owned by a <see cref="LogDriver"/>.
/// </summary>
internal sealed class ReservationWatch(PartitionTimers timers, Action<object> publish)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private Dictionary<ulong, int> _checksByStamp = [];
    private bool _isScheduled;

    /// <summary>Called after each pass that leaves the log with reservations.</summary>
    public void Schedule()
    {
        if (!_isScheduled) timers.Start(nameof(ReservationWatch), new Due(), Interval);
        _isScheduled = true;
    }

    public void OnDue(LogDisk disk, bool hasReservations)
    {
        _isScheduled = false;
        if (hasReservations) disk.Run(new Check(disk));
    }

    public void OnChecked(Check check, Ring ring)
    {
        var before = _checksByStamp;
        _checksByStamp = [];
        foreach (var held in check.Found)
        {
            var checks = _checksByStamp[held.Stamp] = before.GetValueOrDefault(held.Stamp) + 1;
            if (checks < PartRecovery.MinChecks || !held.IsValidIn(ring)) continue;
            var mayNeedLonger = checks < PartRecovery.ChecksBefore(held.KeyHashes.Length);
            publish(new OverduePart(held.Transaction, held.Key) { MayNeedLonger = mayNeedLonger });
        }
    }

    public sealed class Due : ILocalMessage;

    public sealed class Check(LogDisk disk) : LogJob(disk)
    {
        public override bool Scans => false;

        public List<StrongReservation> Found { get; private set; } = [];

        protected override (bool, long) Read(ILogReader log)
        {
            Found = StrongReservation.In(log);
            return (true, 0);
        }
    }
}
