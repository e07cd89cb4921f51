using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Nodes;
using static KvStore.Core.Tests.Transactions.TestPart;

namespace KvStore.Core.Tests.Transactions;

/// <summary>
/// Transactions increment one counter on three real replicas. Any replica leads each step, messages are lost, late or repeated,
/// replicas restart and repair each other key by key, and the log forgets a commit as soon as no replica holds its part.
/// </summary>
public sealed class PreparedPartModelSpec
{
    [Fact]
    public void Every_majority_shows_each_commit_once_or_reports_its_reservation() => RunSeeds(40);

    [Fact]
    [Trait("Run", "Long")]
    public void Thousands_of_histories_keep_each_commit_once() => RunSeeds(5000);

    private static void RunSeeds(int count) =>
        Assert.InRange(Enumerable.Range(0, count).Sum(seed => new History(seed).Run()), 2 * count, int.MaxValue);

    private sealed class History(int seed)
    {
        private readonly PartReplica[] _replicas = [new(A), new(B), new(C)];
        private readonly Dictionary<ulong, TransactionDecision> _decisions = [];
        private readonly List<ImmutableArray<KeyState>> _sent = [[]];
        private ulong _draws;
        private ulong _id = 1;
        private int _round;
        private int _commits;

        /// <summary>Returns the number of commits.</summary>
        public int Run()
        {
            for (var step = 0; step < 120; step++)
            {
                var first = Next(3);
                Act(_replicas[first], _replicas[(first + 1 + Next(2)) % 3]);
                for (var i = 0; i < 3; i++) Check(_replicas[i], _replicas[(i + 1) % 3], step);
            }

            foreach (var replica in _replicas) Recover(replica);
            for (var i = 0; i < 6; i++) _replicas[i % 3].PushAll(_replicas[(i + 1) % 3]);
            Assert.All(_replicas, one => Assert.Equal((seed, _commits, 0), (seed, CountIn(one.State), one.Parts.Length)));
            return _commits;
        }

        private int Next(int below) => (int)(Mix64.Fold((ulong)seed << 32, ++_draws) % (ulong)below);

        private void Act(PartReplica one, PartReplica other)
        {
            switch (Next(12))
            {
                case 0 or 1 or 2: Begin(one, other); break;
                case 3 or 4 when other.Parts is [var part, ..]:
                    Send(one.Finish(part.Name.Id.Sequence, Decide(part), other).States, other);
                    break;
                case 5 or 6: Recover(one); break;
                case 7: one.Receive(_sent[Next(_sent.Count)]); break;
                case 8 when one.Keys is [_, ..] keys: one.Push(keys[Next(keys.Length)], other); break;
                case 9: one.PushAll(other); break;
                case 10: one.Restart(isClean: Next(2) == 0); break;
                case 11:
                    var held = _replicas.SelectMany(replica => replica.Parts).Select(open => open.Name.Id.Sequence);
                    foreach (var id in _decisions.Keys.Except(held).ToList()) _decisions[id] = TransactionDecision.Expired(1);
                    break;
            }
        }

        /// <summary>A part that reaches no majority is prepared again later, in a higher round.</summary>
        private void Begin(PartReplica leader, PartReplica peer)
        {
            if (_decisions.ContainsKey(_id)) _id++;
            var batch = leader.Prepare(_id, Increment, peer, ++_round);
            if (ResultOf(batch).Outcome != StepOutcome.Prepared || !Send(batch.States, peer)) return;
            _decisions.Add(_id, CommitOf(batch));
            _commits++;
        }

        private bool Send(ImmutableArray<KeyState> states, PartReplica peer)
        {
            _sent.Add(states);
            return Next(3) > 0 && peer.Receive(states) == default;
        }

        private void Recover(PartReplica holder)
        {
            foreach (var part in holder.Parts) holder.Receive(PartRecords.EndOf(part, Decide(part)));
        }

        private TransactionDecision Decide(PreparedPart part)
        {
            _decisions.TryAdd(part.Name.Id.Sequence, TransactionDecision.Abort);
            return _decisions[part.Name.Id.Sequence];
        }

        private void Check(PartReplica one, PartReplica other, int step)
        {
            var count = CountIn(SiblingSet.Sync(one.State, other.State));
            var isReserved = one.Parts.Concat(other.Parts)
                .Any(part => _decisions.GetValueOrDefault(part.Name.Id.Sequence)?.Commits(part.Stamp) == true);
            if (count > _commits || (count < _commits && !isReserved))
                Assert.Fail($"Seed {seed}, step {step}: {count} of {_commits} commits in {one.State} and {other.State}");
        }
    }
}
