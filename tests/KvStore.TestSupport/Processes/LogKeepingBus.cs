using System.Text.RegularExpressions;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace KvStore.TestSupport.Processes;

/// <summary>
/// Saves the <see cref="NodeLogs"/> of each failed test in node-logs/TEST under KV_TEST_RESULTS, and adds the path to the test's
/// output. It sees a result before the next test starts. A fixture that cannot start fails its first test, which gets its logs.
/// </summary>
internal sealed partial class LogKeepingBus(IMessageBus inner) : IMessageBus
{
    private const int MaxNameLength = 200;

    private static string Results => Environment.GetEnvironmentVariable("KV_TEST_RESULTS") ?? "artifacts/test-results";

    public bool QueueMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestFailed failed:
                message = new TestFailed(
                    failed.Test, failed.ExecutionTime, failed.Output + Save(failed.Test.DisplayName), failed.ExceptionTypes,
                    failed.Messages, failed.StackTraces, failed.ExceptionParentIndices);
                break;
            case IFailureInformation and ITestCollectionMessage cleanup:
                Save(cleanup.TestCollection.DisplayName);
                break;
            case ITestFinished or ITestClassFinished or ITestCollectionFinished:
                NodeLogs.ForgetReleased();
                break;
        }
        return inner.QueueMessage(message);
    }

    public void Dispose() => inner.Dispose();

    /// <summary>Returns a line for the test's output. An error here must not hide the test's own.</summary>
    private static string Save(string test)
    {
        var name = UnsafeInPaths().Replace(test, "-").Trim('-');
        var folder = Path.Combine(Programs.Root, Results, "node-logs", name[..Math.Min(name.Length, MaxNameLength)]);
        try
        {
            return NodeLogs.SaveTo(folder) ? $"The nodes' logs are in {folder}\n" : "";
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return $"The nodes' logs could not be saved in {folder}: {cause.Message}\n";
        }
    }

    [GeneratedRegex("[^A-Za-z0-9_.]+")]
    private static partial Regex UnsafeInPaths();
}
