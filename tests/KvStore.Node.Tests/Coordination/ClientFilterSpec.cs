using KvStore.Core.Identity;
using KvStore.Node.Clients;
using KvStore.Wire;

namespace KvStore.Node.Tests.Coordination;

public sealed class ClientFilterSpec
{
    private static readonly ClusterId Own = new(1, 1);
    private static readonly RequestId Id = new(3, 9);

    /// <summary>Like every request, it begins with its message number and its id.</summary>
    private static readonly byte[] OfALaterRelease = [250, 3, 9, 1, 2, 3];

    [Fact]
    public void A_request_that_this_release_does_not_know_is_answered_as_not_done()
    {
        Assert.Null(ClientFilter.Open(new ClientProtocol.Addressed(Own, OfALaterRelease), Own, out var answer));
        Assert.Equal(Id, Assert.IsType<ClientProtocol.BadRequest>(answer).Request);
        Assert.Equal(answer, ClientFilter.NotUnderstood(OfALaterRelease));
    }

    [Fact]
    public void A_message_without_a_request_id_is_dropped()
    {
        Assert.Null(ClientFilter.Open(new ClientProtocol.Addressed(Own, new byte[] { 250 }), Own, out var answer));
        Assert.Null(answer);
    }
}
