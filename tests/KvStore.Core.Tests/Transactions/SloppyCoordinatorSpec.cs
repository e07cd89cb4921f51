using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Transactions;

/// <summary>
/// Runs a coordinator against a model of the leaders, in which any step may fail, lose its reply or run late, and recoveries
/// start at any time.
/// </summary>
public sealed class SloppyCoordinatorSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly RequestId Id = new(1, 1);

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void All_parts_run_once_or_none_runs_and_the_outcome_says_which(int decider)
    {
        var outcomes = new HashSet<Type>();
        Seeds.Run(0, 3_000, fresh: 30_000, seed =>
        {
            var world = new Leaders(new Random(seed), decider);
            var outcome = world.Run();
            var runs = Assert.Single(world.Runs.Distinct());
            Assert.True(
                outcome switch
                {
                    TransactionOutcome.Done or TransactionOutcome.Unknown { IsCommitted: true } => runs == 1,
                    TransactionOutcome.Unknown => runs <= 1,
                    _ => runs == 0,
                },
                $"{outcome} after {runs} runs");
            outcomes.Add(outcome.GetType());
        });

        Assert.Equal(4, outcomes.Count);
    }

    [Theory]
    [InlineData(nameof(StepKind.Reserve))]
    [InlineData(nameof(StepKind.Inspect))]
    public void A_step_and_a_reservation_are_decoded_only_if_they_are_complete(string kind)
    {
        var step = new TransactionStep(Enum.Parse<StepKind>(kind), Id)
        {
            Decider = Key.Of("first"),
            ChangedKeys = [Key.Of("a"), Key.Of("b")],
            Commands = "commands"u8.ToArray(),
        };
        var reservation = new Reservation(Id, BucketName.Default, RingEpoch.First, step.Decider, [Key.Of("a")], step.Commands)
        {
            ChangedKeys = [Key.Of("a")],
        };
        var (stepBytes, reservationBytes) = (step.Encode(), Reservation.ContentOf([reservation]).Bytes);

        Assert.Equal(stepBytes.ToArray(), TransactionStep.Decode(stepBytes)!.Encode().ToArray());
        Assert.Equal(reservationBytes.ToArray(), Reservation.ContentOf(Reservation.Decode(reservationBytes)).Bytes.ToArray());
        Assert.All(Enumerable.Range(0, stepBytes.Length), length => Assert.Null(TransactionStep.Decode(stepBytes[..length])));
        Assert.All(
            Enumerable.Range(0, reservationBytes.Length), length => Assert.Empty(Reservation.Decode(reservationBytes[..length])));
    }

    [Fact]
    public void A_single_part_commits_with_its_decision()
    {
        var (coordinator, sent) = (new SloppyCoordinator(Id, [ModelLeaders.PartIn(1)], Timeout), new List<StepRequest>());
        coordinator.Start(TimeSpan.Zero, sent);
        coordinator.OnResult(sent[0], new StepResult(StepOutcome.Committed, "reply"u8.ToArray()), TimeSpan.Zero, sent);

        Assert.IsType<TransactionOutcome.Done>(coordinator.Outcome);
        Assert.Equal([StepKind.Decide, StepKind.Forget], sent.Select(request => request.Step.Kind));
    }

    [Fact]
    public void Concurrent_reservations_in_one_record_are_both_found()
    {
        var siblings = Enumerable.Range(1, 2).Select(node =>
        {
            var held = new Reservation(
                new RequestId(1, (ulong)node), BucketName.Default, default, Key.Of("d"), [Key.Of("k")], default);
            var dot = new Dot(Incarnation.Of(new NodeId((ulong)node, 1), 1, 1), 1);
            return SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, Reservation.ContentOf([held]).Bytes));
        }).ToList();

        Assert.Equal(
            [1UL, 2UL],
            Reservation.In(SiblingSet.Sync(siblings[0], siblings[1])).Select(held => held.Transaction.Sequence).Order());
    }

    private sealed class Leaders(Random random, int decider)
    {
        private static readonly Key[] Keys = [.. Enumerable.Range(0, 6).Select(part => Key.Of($"{part}"))];

        private readonly List<(IStepSequence? Sender, StepRequest Request)> _inFlight = [];
        private readonly bool[] _reserved = new bool[Keys.Length];
        private StepOutcome? _decision;

        public int[] Runs { get; } = new int[Keys.Length];

        public TransactionOutcome Run()
        {
            var coordinator = new SloppyCoordinator(
                Id, [.. Keys.Select(key => new TransactionPart(new BucketKey(BucketName.Default, key), default))], Timeout,
                decider);
            Send(coordinator, requests => coordinator.Start(TimeSpan.Zero, requests));
            while (_inFlight.Count > 0 || _reserved.Contains(true))
            {
                if ((_inFlight.Count == 0 || random.Next(30) == 0) && random.Next(Keys.Length) is var part && _reserved[part])
                    Recover(part);
                if (_inFlight.Count > 0) Deliver(random.Next(_inFlight.Count));
            }

            return coordinator.Outcome!;
        }

        private void Recover(int part)
        {
            var recovery = new ReservationRecovery(
                new Reservation(Id, BucketName.Default, RingEpoch.None, Keys[decider], [Keys[part]], default), Timeout);
            Send(recovery, requests => recovery.Start(TimeSpan.Zero, requests));
        }

        private void Send(IStepSequence sender, Action<List<StepRequest>> produce)
        {
            var requests = new List<StepRequest>();
            produce(requests);
            foreach (var waiting in requests.Where(request => request.Step.Kind is StepKind.Reserve or StepKind.Decide))
                Assert.DoesNotContain(true, _reserved[..Array.IndexOf(Keys, waiting.Key.Key)]);
            _inFlight.AddRange(requests.Select(request => ((IStepSequence?)sender, request)));
        }

        private void Deliver(int index)
        {
            var (sender, request) = _inFlight[index];
            _inFlight.RemoveAt(index);
            var fault = sender is null ? -1 : random.Next(40);
            var result = fault is 0 or 1 ? default : Execute(request);
            if (fault == 1) _inFlight.Add((null, request));
            if (fault is >= 0 and <= 3)
                result = new StepResult(
                    fault switch { 0 => StepOutcome.NotDone, 3 => StepOutcome.ReplyLost, _ => StepOutcome.Unknown });
            if (sender is not null) Send(sender, requests => sender.OnResult(request, result, TimeSpan.Zero, requests));
        }

        private StepResult Execute(StepRequest request)
        {
            var part = Array.IndexOf(Keys, request.Key.Key);
            switch (request.Step.Kind)
            {
                case StepKind.Reserve or StepKind.Decide or StepKind.DecideReserved
                    when _decision is null && random.Next(30) == 0:
                    return new StepResult(StepOutcome.Rejected);
                case StepKind.TryReserve when random.Next(4) == 0:
                    return new StepResult(StepOutcome.NotDone, Failure: CommandFailure.Contention);
                case StepKind.Reserve or StepKind.TryReserve:
                    _reserved[part] = true;
                    return new StepResult(StepOutcome.Reserved);
                case StepKind.Decide or StepKind.DecideReserved when _decision is null:
                    _decision = StepOutcome.Committed;
                    return RunPart(part);
                case StepKind.Decide or StepKind.DecideReserved or StepKind.Resolve:
                    return new StepResult(_decision ??= StepOutcome.Aborted);
                case StepKind.Forget:
                    _decision = null;
                    return new StepResult(StepOutcome.Released);
                case StepKind.Inspect:
                    return new StepResult(_reserved[part] ? StepOutcome.Reserved : StepOutcome.Released);
                default:
                    var runs = _reserved[part] && request.Step.Kind == StepKind.Commit;
                    _reserved[part] = false;
                    if (runs && part == decider) return new StepResult(StepOutcome.Committed);
                    return runs ? RunPart(part) : new StepResult(StepOutcome.Released);
            }
        }

        private StepResult RunPart(int part)
        {
            Runs[part]++;
            return new StepResult(StepOutcome.Committed, "reply"u8.ToArray());
        }
    }
}
