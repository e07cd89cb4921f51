using System.Reflection;

namespace KvStore.Transport;

/// <summary>
/// Finds the reason why an actor system failed to start. Akka.NET wraps it in other exceptions, and a user needs only the
/// original message.
/// </summary>
internal static class StartFailure
{
    /// <summary>Returns the unwrapped cause.</summary>
    public static Exception Of(Exception problem) => problem switch
    {
        AggregateException { InnerExceptions: [var only] } => Of(only),
        TargetInvocationException { InnerException: { } cause } => Of(cause),
        _ => problem,
    };
}
