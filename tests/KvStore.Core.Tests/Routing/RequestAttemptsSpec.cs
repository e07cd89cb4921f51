using System.Runtime.CompilerServices;
using KvStore.Core.Routing;

namespace KvStore.Core.Tests.Routing;

/// <summary>Tests the rule by which a node retries its requests.</summary>
public sealed class RequestAttemptsSpec
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(1);
    private static readonly RequestOutcome[] Replies = Enum.GetValues<RequestOutcome>();

    /// <summary>The model's leader looks for an earlier outcome only if the attempt is marked as a repeat.</summary>
    [Theory]
    [InlineData(RequestKind.Plain)]
    [InlineData(RequestKind.Command)]
    [InlineData(RequestKind.Step)]
    [InlineData(RequestKind.RecordedTableCall)]
    internal void A_request_applies_at_most_once_and_is_reported_as_not_done_only_if_it_was_not(RequestKind kind)
    {
        var recognized = 0;
        for (var seed = 0; seed < 5000; seed++)
        {
            var random = new Random(seed);
            var attempts = new RequestAttempts(kind, Deadline);
            var now = TimeSpan.Zero;
            var applied = 0;
            var wasUnknown = false;
            var reply = RequestOutcome.Rejected;
            while (attempts.Begin(now) is { } budget)
            {
                Assert.True(budget > TimeSpan.Zero && now + budget == Deadline, $"seed {seed}: wrong budget");
                reply = random.Next(2) == 0 ? RequestOutcome.Unreachable : Replies[random.Next(Replies.Length)];
                var isUnknown = reply is RequestOutcome.Interrupted or RequestOutcome.Unconfirmed or RequestOutcome.Lost;
                var runs = reply == RequestOutcome.Answered || (isUnknown && random.Next(2) == 0);
                if (runs && attempts.MayHaveRun && applied > 0) recognized++;
                else if (runs) applied++;
                wasUnknown |= isUnknown;
                now += TimeSpan.FromMilliseconds(random.Next(300));
                var isCancelled = random.Next(20) == 0;
                if (attempts.OnReply(reply, now, isCancelled) is not { } pause) break;
                Assert.True(!isCancelled && now + pause < Deadline, $"seed {seed}: needless pause");
                // A timer may fire late.
                now += pause + TimeSpan.FromMilliseconds(random.Next(100));
            }
            Assert.True(attempts.HasEnded && applied <= 1, $"seed {seed}: applied {applied} times");
            Assert.True(
                applied == 0 || reply == RequestOutcome.Answered || attempts.MayHaveRun, $"seed {seed}: reported as not done");
            Assert.True(wasUnknown || !attempts.MayHaveRun, $"seed {seed}: needlessly unknown");
        }
        Assert.NotEqual(0, recognized);
    }

    [Theory]
    [InlineData(RequestKind.Plain, false, "Unreachable StaleRing Interrupted")]
    [InlineData(RequestKind.Plain, true, "Busy Unreachable StaleRing Interrupted")]
    [InlineData(RequestKind.Command, false, "Unreachable StaleRing Interrupted")]
    [InlineData(RequestKind.Command, true, "Busy Unreachable StaleRing Interrupted")]
    [InlineData(RequestKind.Step, false, "Busy Unreachable StaleRing Interrupted")]
    [InlineData(RequestKind.Step, true, "Busy Unreachable StaleRing Interrupted")]
    [InlineData(RequestKind.RecordedTableCall, false, "NoBucket Unreachable StaleRing Interrupted Unconfirmed")]
    [InlineData(RequestKind.RecordedTableCall, true,
        "NoBucket Busy Unreachable StaleRing Contention NoQuorum Interrupted Unconfirmed")]
    [InlineData(RequestKind.IdempotentTableCall, true, "NoBucket Unreachable StaleRing Interrupted")]
    internal void Only_failures_that_may_pass_are_retried(RequestKind kind, bool wasInterrupted, string retried) =>
        Assert.Equal(retried, string.Join(' ', Replies.Where(reply =>
        {
            var attempts = new RequestAttempts(kind, Deadline);
            attempts.Begin(TimeSpan.Zero);
            attempts.OnReply(wasInterrupted ? RequestOutcome.Interrupted : RequestOutcome.Unreachable, TimeSpan.Zero);
            attempts.Begin(TimeSpan.Zero);
            return attempts.OnReply(reply, TimeSpan.Zero) is not null;
        })));

    [Theory]
    [InlineData(RequestKind.Plain, "0 0")]
    [InlineData(RequestKind.Command, "0 10 20 40 80 160 160 160 160 160")]
    internal void A_put_gets_three_attempts_and_a_command_backs_off_until_its_deadline(RequestKind kind, string expected)
    {
        var attempts = new RequestAttempts(kind, Deadline);
        var now = TimeSpan.Zero;
        var pauses = new List<int>();
        while (attempts.Begin(now) is not null && attempts.OnReply(RequestOutcome.Unreachable, now) is { } pause)
        {
            pauses.Add(pause.Milliseconds);
            now += pause;
        }
        Assert.Equal(expected, string.Join(' ', pauses));
    }

    [Fact]
    public void A_single_attempt_is_never_repeated() => Assert.All(Replies, reply =>
    {
        var attempts = new RequestAttempts(RequestKind.SingleAttempt, Deadline);
        attempts.Begin(TimeSpan.Zero);
        Assert.Null(attempts.OnReply(reply, TimeSpan.Zero));
    });

    [Fact]
    public void The_state_adds_16_bytes_to_a_request() => Assert.Equal(16, Unsafe.SizeOf<RequestAttempts>());
}
