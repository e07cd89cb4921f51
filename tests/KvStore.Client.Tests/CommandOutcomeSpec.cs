using KvStore.Client.Requests;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Client.Tests;

public sealed class CommandOutcomeSpec
{
    [Fact]
    public void A_temporary_refusal_may_be_repeated()
    {
        var verdict = ReplyVerdict.Of(ClientProtocol.BadRequest.Temporary(RequestId.None, "The site is cut off."));
        Assert.False(CommandOutcome.Of(verdict, mayBeApplied: false, attempts: 1).IsRefused);
    }
}
