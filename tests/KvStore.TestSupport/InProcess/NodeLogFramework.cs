using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace KvStore.TestSupport.InProcess;

/// <summary>
/// Runs tests as xunit does, and adds the <see cref="NodeLog"/> to the output of those that fail. A fixture cannot do that: xunit
/// gives it neither a test's result nor its output.
/// </summary>
public class NodeLogFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink, Observe);

    /// <summary>Lets a subclass see the results of the whole assembly.</summary>
    protected virtual IMessageBus Observe(IMessageBus results) => results;

    private sealed class Executor(
        AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics, Func<IMessageBus, IMessageBus> observe)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions)
        {
            using var runner =
                new Runner(TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions, observe);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> cases, IMessageSink diagnostics, IMessageSink results,
        ITestFrameworkExecutionOptions options, Func<IMessageBus, IMessageBus> observe)
        : XunitTestAssemblyRunner(assembly, cases, diagnostics, results, options)
    {
        protected override IMessageBus CreateMessageBus() => observe(base.CreateMessageBus());

        protected override async Task<RunSummary> RunTestCollectionAsync(
            IMessageBus messageBus, ITestCollection testCollection, IEnumerable<IXunitTestCase> testCases,
            CancellationTokenSource cancellationTokenSource)
        {
            using var bus = new Bus(messageBus, NodeLog.Begin());
            return await base.RunTestCollectionAsync(bus, testCollection, testCases, cancellationTokenSource);
        }
    }

    private sealed class Bus(IMessageBus inner, NodeLog log) : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestStarting starting) log.BeginTest(starting.Test.DisplayName);
            return inner.QueueMessage(message is ITestFailed failed
                ? new TestFailed(
                    failed.Test, failed.ExecutionTime, failed.Output + log, failed.ExceptionTypes, failed.Messages,
                    failed.StackTraces, failed.ExceptionParentIndices)
                : message);
        }

        public void Dispose()
        {
            // The assembly's runner owns the inner bus.
        }
    }
}
