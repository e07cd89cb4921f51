using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Transactions;

/// <summary>Runs competing coordinators against <see cref="ModelLeaders"/>, and single ones through fixed sequences.</summary>
public sealed class TransactionCoordinatorSpec
{
    private static readonly TransactionName Name = new(new RequestId(1, 1), StartedAt: 1_000, new PartitionId(3));
    private static readonly StepResult Taken = new(StepOutcome.NotDone, Failure: CommandFailure.Contention);

    private readonly TransactionCoordinator _coordinator = ModelLeaders.NewCoordinator(Name);
    private List<StepRequest> _sent = [];

    [Fact]
    public void Under_faults_all_parts_take_effect_once_or_none_does_and_the_outcome_says_which()
    {
        var outcomes = new HashSet<Type>();
        Seeds.Run(0, 300, fresh: 30_000, seed =>
        {
            foreach (var (outcome, applied) in new ModelLeaders(new Random(seed), hasFaults: true).Run())
            {
                var times = Assert.Single(applied.Distinct());
                Assert.InRange(
                    times, outcome is TransactionOutcome.Done ? 1 : 0,
                    outcome is TransactionOutcome.Done or TransactionOutcome.Unknown ? 1 : 0);
                outcomes.Add(outcome.GetType());
            }
        });

        Assert.Equal(4, outcomes.Count);
    }

    [Fact]
    public void Competing_transactions_all_commit_without_a_timeout() => Seeds.Run(0, 300, fresh: 30_000, seed => Assert.All(
        new ModelLeaders(new Random(seed), hasFaults: false).Run(),
        ended => Assert.IsType<TransactionOutcome.Done>(ended.Outcome)));

    [Fact]
    public void A_commit_is_reported_after_its_decision_and_stays_so_if_a_part_misses_it()
    {
        Call(CallEnding.Commit, 1, 2);
        Answer(StepKind.TryPrepare, Prepared(7), Prepared(8));
        Answer(StepKind.Propose, StepResult.Of(_sent[0].Step.Decision));
        Assert.IsType<TransactionOutcome.Done>(_coordinator.Outcome);
        Answer(StepKind.Finish, new StepResult(StepOutcome.Released), new StepResult(StepOutcome.Unknown));

        Assert.IsType<TransactionOutcome.Done>(_coordinator.Outcome);
        Assert.Empty(_sent);
    }

    [Fact]
    public void A_part_with_an_unknown_outcome_is_prepared_again_and_only_that_result_commits()
    {
        Call(CallEnding.Commit, 1, 2);
        var first = _sent[1].Step.Round;
        Answer(StepKind.TryPrepare, Prepared(7), new StepResult(StepOutcome.Unknown));
        Assert.True(_sent[0].Step.Round > first);
        Answer(StepKind.TryPrepare, Prepared(9));

        Assert.Equal(TransactionDecision.Commit([7, 9]), Assert.Single(_sent).Step.Decision);
    }

    [Theory]
    [InlineData(nameof(StepOutcome.NotDone))]
    [InlineData(nameof(StepOutcome.Unknown))]
    public void A_proposed_commit_without_an_answer_is_unknown_and_releases_nothing(string failure)
    {
        Call(CallEnding.Commit, 1, 2);
        Answer(StepKind.TryPrepare, Prepared(7), Prepared(8));
        Answer(StepKind.Propose, new StepResult(Enum.Parse<StepOutcome>(failure)));

        Assert.IsType<TransactionOutcome.Unknown>(_coordinator.Outcome);
        Assert.Empty(_sent);
    }

    [Fact]
    public void A_commit_that_the_log_may_have_forgotten_is_unknown()
    {
        Call(CallEnding.Commit, 1);
        Answer(StepKind.Prepare, Prepared(7));
        Answer(StepKind.Propose, StepResult.Of(TransactionDecision.Expired(2_000)));
        Answer(StepKind.Finish, new StepResult(StepOutcome.Released));

        Assert.IsType<TransactionOutcome.Unknown>(_coordinator.Outcome);
    }

    [Fact]
    public void A_later_call_waits_only_below_what_it_holds_and_otherwise_releases_everything()
    {
        foreach (var partition in (int[])[3, 2])
        {
            Call(CallEnding.StayOpen, partition);
            Answer(StepKind.Prepare, Prepared(7));
        }

        Call(CallEnding.Commit, 4);
        Answer(StepKind.TryPrepare, Taken);
        Answer(StepKind.TryPrepare, Taken);
        Answer(StepKind.Finish, new StepResult(StepOutcome.Released), new StepResult(StepOutcome.Released));

        Assert.Equal(new TransactionOutcome.NotDone(CommandFailure.Contention), _coordinator.Outcome);
        Assert.False(_coordinator.IsOpen);
    }

    [Fact]
    public void Reads_follow_the_prepared_parts_and_can_prevent_the_commit()
    {
        _coordinator.Accept(new([ModelLeaders.PartIn(1)], [ModelLeaders.PartIn(2)], CallEnding.Commit), TimeSpan.MaxValue);
        _coordinator.Start(TimeSpan.Zero, _sent);
        Answer(StepKind.Prepare, Prepared(7));
        Answer(StepKind.Read, new StepResult(StepOutcome.Rejected));
        Assert.Equal(TransactionDecision.Abort, _sent[0].Step.Decision);
        Answer(StepKind.Finish, new StepResult(StepOutcome.Released));

        Assert.IsType<TransactionOutcome.Rejected>(_coordinator.Outcome);
    }

    [Fact]
    public void A_step_and_its_result_survive_their_encoding()
    {
        var step = new TransactionStep(StepKind.Finish, Name)
        {
            Round = TransactionStep.LastRound,
            BucketEpoch = RingEpoch.First,
            Decision = TransactionDecision.Commit([1, ulong.MaxValue]),
            IsRecovery = true,
        };
        var bytes = step.Encode();
        var result = StepResult.Of(RequestResult.Done, default, StepResult.EncodePrepared(ulong.MaxValue, "ok"u8.ToArray()));

        Assert.Equal(step, TransactionStep.Decode(bytes)! with { Commands = default });
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(TransactionStep.Decode(bytes[..length])));
        Assert.Equal((StepOutcome.Prepared, ulong.MaxValue, 2), (result.Outcome, result.Stamp, result.Reply.Length));
    }

    private static StepResult Prepared(ulong stamp) => new(StepOutcome.Prepared) { Stamp = stamp };

    private void Call(CallEnding ending, params int[] partitions)
    {
        _coordinator.Accept(new([.. partitions.Select(ModelLeaders.PartIn)], [], ending), TimeSpan.MaxValue);
        _coordinator.Start(TimeSpan.Zero, _sent);
    }

    private void Answer(StepKind expected, params StepResult[] results)
    {
        var asked = _sent;
        _sent = [];
        Assert.Equal(Enumerable.Repeat(expected, results.Length), asked.Select(request => request.Step.Kind));
        foreach (var (request, result) in asked.Zip(results)) _coordinator.OnResult(request, result, TimeSpan.Zero, _sent);
    }
}
