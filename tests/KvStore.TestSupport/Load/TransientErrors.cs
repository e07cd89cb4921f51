using System.Net;

namespace KvStore.TestSupport.Load;

/// <summary>
/// The errors that a failed node or a stalled machine can cause. A test with real processes must accept these, and no others.
/// </summary>
internal static class TransientErrors
{
    /// <summary>Whether a Redis error, or its code, says that nothing was done and the command can be repeated.</summary>
    public static bool IsNotDone(string? error) => CodeOf(error) is "TRYAGAIN" or "BUSY";

    /// <summary>Whether a Redis error, or its code, says that the command may have taken effect.</summary>
    public static bool IsUnknown(string? error) => CodeOf(error) is "UNKNOWN";

    public static bool Includes(string? error) => IsNotDone(error) || IsUnknown(error);

    public static bool Includes(HttpStatusCode status) =>
        status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    /// <summary>Whether a problem of the .NET client is a denial, which has the same status as a transient failure.</summary>
    public static bool IsDenial(string problem) =>
        problem.Contains("NOAUTH", StringComparison.Ordinal) || problem.Contains("NOPERM", StringComparison.Ordinal);

    private static string? CodeOf(string? error) => error?.TrimStart('-').Split(' ')[0];
}
