using KvStore.Core.Calls;
using KvStore.Core.Routing;
using KvStore.Wire;

namespace KvStore.Node.Routing;

/// <summary>Expresses the decisions of <see cref="RequestAttempts"/> as messages, which Core does not know. Pure.</summary>
internal static class AttemptMessages
{
    /// <summary>Returns the command for the attempt that has just begun. It is copied only if it differs.</summary>
    public static ClientProtocol.RunCommand CommandFor(
        this in RequestAttempts attempts, ClientProtocol.RunCommand command, TimeSpan budget) =>
        budget == command.Budget && !attempts.MayHaveRun
            ? command
            : command with { Budget = budget, IsRepeat = command.IsRepeat || attempts.MayHaveRun };

    /// <summary>Returns the reply to a request that has ended, given that of its last attempt, if there is one.</summary>
    public static IWireMessage FinalReply(
        this in RequestAttempts attempts, ClientProtocol.IClientRequest request, IWireMessage? last)
    {
        last ??= RoutedReplies.NoQuorum(request, RequestResult.NotDone);
        return attempts.MayHaveRun ? (IWireMessage)RoutedReplies.AfterUnknown(request, last) : last;
    }
}
