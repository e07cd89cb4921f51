using KvStore.Wire;

namespace KvStore.Node.Feeds;

/// <summary>Why an operation on a change feed has failed.</summary>
internal enum FeedFailure
{
    /// <summary>The request is wrong, or the bucket has no feed.</summary>
    Invalid,

    NoBucket,

    Denied,

    /// <summary>Another reader with the same name has moved its position.</summary>
    Conflict,

    /// <summary>The same request may succeed later, or at another node.</summary>
    Temporary,
}

/// <summary>A failed operation on a change feed. Its message is for the user.</summary>
internal sealed class FeedException(FeedFailure failure, string message) : Exception(message)
{
    public FeedFailure Failure => failure;

    /// <summary>Returns the failure of a request that a read has needed.</summary>
    public static FeedException OfRead(string what, IWireMessage? reply) => Unavailable(reply switch
    {
        ClientProtocol.Busy => "The node is overloaded",
        ClientProtocol.BadRequest bad => $"{what} cannot be read: {bad.Reason.TrimEnd('.')}",
        _ => $"{what} cannot be read, because too few of its nodes have answered",
    });

    public static FeedException Unavailable(string cause) =>
        new(FeedFailure.Temporary, $"{cause}. The position is still valid. Try again.");
}
