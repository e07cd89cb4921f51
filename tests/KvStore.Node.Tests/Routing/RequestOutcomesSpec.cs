using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Node.Routing;
using KvStore.Wire;

namespace KvStore.Node.Tests.Routing;

public sealed class RequestOutcomesSpec
{
    private static readonly RequestId Id = new(1, 1);

    [Fact]
    public void A_missing_bucket_is_told_apart_from_a_permanent_refusal()
    {
        var noBucket = new ClientProtocol.BadRequest(Id, BadRequestCodec.NoBucket(BucketName.Default));
        Assert.Equal(RequestOutcome.NoBucket, RequestOutcomes.Of(noBucket));
        Assert.Equal(RequestOutcome.Invalid, RequestOutcomes.Of(new ClientProtocol.BadRequest(Id, "The request is damaged.")));
    }

    [Fact]
    public void A_lack_of_memory_is_no_answer_although_it_is_sent_as_one() =>
        Assert.Equal(RequestOutcome.NeedsMemory, RequestOutcomes.Of(new ReplyShortage(1 << 20).ReplyTo(Id)));

    [Theory]
    [InlineData(RequestResult.NotDone)]
    [InlineData(RequestResult.Unknown)]
    internal void A_failure_keeps_its_outcome_whatever_its_reason(RequestResult result)
    {
        IWireMessage[] replies =
        [
            .. Enum.GetValues<CommandFailure>().Select(why => new ClientProtocol.CommandDone(Id, result, why, default)),
            .. Enum.GetValues<Refusal>().Select(
                why => new ClientProtocol.PutDone(Id, result, PutReason.Refused, why, default, Dot: null)),
        ];
        foreach (var kind in replies.Select(reply => RequestOutcomes.Of(reply)))
        {
            Assert.NotEqual(RequestOutcome.Answered, kind);
            Assert.Equal(
                result == RequestResult.Unknown,
                kind is RequestOutcome.Interrupted or RequestOutcome.Unconfirmed or RequestOutcome.Lost);
        }
    }
}
