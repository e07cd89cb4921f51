using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Registers;

namespace KvStore.Core.Tests.Registers;

/// <summary>Tests the request history that a register keeps of the clients that changed it.</summary>
public sealed class RegisterBatchSpec
{
    private long _wall = 1_000_000;

    [Fact]
    public void No_command_is_unknown_when_the_replies_of_its_batch_were_lost()
    {
        var numbers = Enumerable.Range(1, RegisterLeader.MaxBatchCommands).Select(number => (ulong)number).ToList();
        var batch = new RegisterBatch(RegisterValue.Absent, _wall);
        foreach (var number in numbers) batch.Run(Add(session: 1, number, settled: 0), random: 0);
        var value = batch.End();
        Assert.All(numbers, number =>
            Assert.Equal(((long)number, true), Run(value, Add(session: 1, number, settled: 0, isRepeat: true)).Answer));
    }

    [Fact]
    public void A_repeated_command_is_answered_and_not_rerun_however_many_others_came_between()
    {
        var value = Run(RegisterValue.Absent, Add(session: 1, number: 1, settled: 0)).Value;
        for (var i = 1ul; i <= 300; i++) value = Run(value, Add(session: 2, number: i, settled: i - 1)).Value;
        var (after, answer) = Run(value, Add(session: 1, number: 1, settled: 0, isRepeat: true));
        Assert.Equal((1L, true), answer);
        Assert.Same(value, after);
    }

    [Fact]
    public void A_command_whose_reply_the_sender_has_received_is_forgotten_and_never_run_again()
    {
        var value = RegisterValue.Absent;
        for (var i = 1ul; i <= 100; i++) value = Run(value, Add(session: 1, number: i, settled: i - 1)).Value;
        Assert.Equal([new RequestId(1, 100)], value.Recent.Select(made => made.Id));
        Assert.Equal(RegisterFailure.TooManyChangesSince, Run(value, Add(session: 1, number: 50, settled: 0)).Answer);
    }

    [Fact]
    public void Without_settled_numbers_only_the_latest_requests_are_remembered_and_older_ones_are_unknown()
    {
        var value = RegisterValue.Absent;
        for (var i = 1ul; i <= RegisterValue.MaxRecent + 1; i++)
            value = Run(value, Add(session: i, number: 1, settled: null)).Value;
        Assert.Equal(RegisterValue.MaxRecent, value.Recent.Length);
        Assert.Equal(
            RegisterFailure.TooManyChangesSince, Run(value, Add(session: 1, number: 1, settled: null, isRepeat: true)).Answer);
        Assert.Equal((2L, true), Run(value, Add(session: 2, number: 1, settled: null, isRepeat: true)).Answer);
        Assert.Equal(
            (RegisterValue.MaxRecent + 2L, true), Run(value, Add(session: 500, number: 1, settled: 0, isRepeat: true)).Answer);
    }

    /// <summary>
    /// The previous attempt may still be in flight, and must not apply a change that was reported as not applied.
    /// </summary>
    [Fact]
    public void A_repeated_command_that_changes_nothing_is_remembered_too()
    {
        var value = Run(RegisterValue.Absent, Add(session: 1, number: 1, settled: 0)).Value;
        var swap = new TestFunction(CallKindOf.Swap, 7, Expected: 5);
        var (after, answer) = Run(value, Request(swap, session: 2, number: 1, settled: 0, isRepeat: true));
        Assert.Equal((1L, false), answer);
        for (var i = 0; i < 4; i++) after = Run(after, Add(session: 1, number: 2 + (ulong)i, settled: 1 + (ulong)i)).Value;
        Assert.Equal((1L, false), Run(after, Request(swap, session: 2, number: 1, settled: 0, isRepeat: false)).Answer);
    }

    [Fact]
    public void The_record_of_recent_requests_is_bounded_and_expires()
    {
        var value = RegisterValue.Absent;
        for (var i = 1ul; i <= 2_000; i++) value = Run(value, Add(session: i % 100, number: i, settled: 0)).Value;
        Assert.InRange(value.Recent.Length, 1, RegisterRequestHistory.MaxUnsettled + RegisterValue.MaxRecent);
        Assert.Equal(RegisterRequestHistory.MaxSenders, value.History!.Settled.Length);
        Assert.Equal(
            RegisterFailure.TooManyChangesSince, Run(value, Add(session: 77, number: 1, settled: 0, isRepeat: true)).Answer);

        _wall += (long)RegisterRequestHistory.Window.TotalMilliseconds;
        value = Run(value, Add(session: 7, number: 5_000, settled: 0)).Value;
        Assert.Equal([new RequestId(7, 5_000)], value.Recent.Select(made => made.Id));
    }

    [Fact]
    public void The_latest_changes_of_a_value_of_an_earlier_release_are_known()
    {
        var value = RegisterValue.Absent;
        for (var i = 1ul; i <= 70; i++) value = value.With(new byte[8], new RequestId(i, 1));
        Assert.Equal(
            RegisterFailure.TooManyChangesSince, Run(value, Add(session: 6, number: 1, settled: null, isRepeat: true)).Answer);
        Assert.IsType<(long, bool)>(Run(value, Add(session: 200, number: 1, settled: 0, isRepeat: true)).Answer);
        Assert.Equal(71ul, Run(value, Add(session: 200, number: 1, settled: 0)).Value.Version);
    }

    private static RegisterRequest Add(ulong session, ulong number, ulong? settled, bool isRepeat = false) =>
        Request(new TestFunction(CallKindOf.Add, 1), session, number, settled, isRepeat);

    private static RegisterRequest Request(TestFunction function, ulong session, ulong number, ulong? settled, bool isRepeat) =>
        new(new RequestId(session, number), function, TimeSpan.MaxValue) { Settled = settled, IsRepeat = isRepeat };

    /// <summary>Returns the value after a request, and the reply or the reason why there is none.</summary>
    private (RegisterValue Value, object Answer) Run(RegisterValue before, RegisterRequest request)
    {
        var batch = new RegisterBatch(before, _wall);
        batch.Run(request, random: 0);
        return (batch.End(),
            request.Result is { Status: RequestResult.Unknown, Failure: { } why } ? why : request.Result.Answer!);
    }
}
