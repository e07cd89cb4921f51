using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestFramework("KvStore.Simulator.Tests.SharedRunFramework", "KvStore.Simulator.Tests")]

namespace KvStore.Simulator.Tests;

/// <summary>
/// Lets several processes share one run of the tests, because a process simulates only one cluster at a time. If KV_TEST_CLAIMS
/// names a directory, a process runs a test only if it is the first to create the test's file there.
/// </summary>
public sealed class SharedRunFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private static bool TryClaim(string directory, ITestCase test)
    {
        var claim = Path.Combine(directory, test.UniqueID);
        try
        {
            File.Open(claim, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite).Dispose();
            return true;
        }
        catch (IOException) when (File.Exists(claim))
        {
            return false;
        }
    }

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions)
        {
            using var runner = new Runner(TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> cases, IMessageSink diagnostics, IMessageSink results,
        ITestFrameworkExecutionOptions options)
        : XunitTestAssemblyRunner(assembly, cases, diagnostics, results, options)
    {
        protected override async Task<RunSummary> RunTestCollectionAsync(
            IMessageBus messageBus, ITestCollection testCollection, IEnumerable<IXunitTestCase> testCases,
            CancellationTokenSource cancellationTokenSource)
        {
            var claims = Environment.GetEnvironmentVariable("KV_TEST_CLAIMS");
            var summary = new RunSummary();
            foreach (var test in testCases)
            {
                var isOurs = claims is null || TryClaim(claims, test);
                if (!isOurs) continue;
                summary.Aggregate(await base.RunTestCollectionAsync(messageBus, testCollection, [test], cancellationTokenSource));
            }
            return summary;
        }
    }
}
