using System.Reflection;
using KvStore.TestSupport.InProcess;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace KvStore.EndToEnd;

/// <summary>Runs a failing test in this assembly's test framework.</summary>
[Trait("Part", "faults")]
public sealed class LogKeepingSpec
{
    private const string InProcessLine = "a line of a node in this process", Pointer = "The nodes' logs are in ";

    [Fact]
    public async Task A_failed_test_keeps_the_logs_of_its_nodes_although_it_has_deleted_their_folders()
    {
        var failed = await Run(typeof(Sample).GetMethod(nameof(Sample.Fails))!);

        Assert.Contains(InProcessLine, failed.Output, StringComparison.Ordinal);
        Assert.Contains(Pointer, failed.Output, StringComparison.Ordinal);
        var folder = failed.Output.Split(Pointer)[1].TrimEnd();
        string[] kept = [.. Directory.GetFiles(folder, "*.log").Select(File.ReadAllText)];
        Directory.Delete(folder, recursive: true);
        Assert.Contains(kept, log => log.Length > 0 && log.StartsWith(failed.Messages[0], StringComparison.Ordinal));
    }

    private static async Task<ITestFailed> Run(MethodInfo method)
    {
        var assembly = method.Module.Assembly;
        var run = new NestedRun();
        var collection = new TestCollection(new TestAssembly(Reflector.Wrap(assembly)), null, "sample");
        var test = new TestMethod(new TestClass(collection, Reflector.Wrap(method.DeclaringType)), Reflector.Wrap(method));
        using var testCase = new XunitTestCase(run, TestMethodDisplay.ClassAndMethod, TestMethodDisplayOptions.None, test);
        var installed = assembly.CustomAttributes.Single(attribute => attribute.AttributeType == typeof(TestFrameworkAttribute));
        var frameworkType = Type.GetType(string.Join(", ", installed.ConstructorArguments.Select(argument => argument.Value)))!;
        // Not disposed, because that would release state that it shares with the outer run.
        var framework = (ITestFramework)Activator.CreateInstance(frameworkType, run)!;
        await Task.Run(() => framework.GetExecutor(assembly.GetName()).RunTests([testCase], run, run));
        return Assert.IsAssignableFrom<ITestFailed>(await run.Result.Task.WaitAsync(Waiting.HangGuard));
    }

#pragma warning disable xUnit1000 // Private, so that the outer run does not find it.
    private static class Sample
#pragma warning restore xUnit1000
    {
        [Fact]
        public static async Task Fails()
        {
            NodeLog.Current.Add(InProcessLine);
            await using var group = await NodeGroup.Up(nodes: 1, TestPorts.OffsetOf(nameof(LogKeepingSpec)));
            throw new InvalidOperationException(group[1].Log);
        }
    }

    /// <summary>Supplies default options, and receives the result.</summary>
    private sealed class NestedRun : Xunit.LongLivedMarshalByRefObject, IMessageSink, ITestFrameworkExecutionOptions
    {
        private ITestResultMessage? _result;

        public TaskCompletionSource<ITestResultMessage?> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool OnMessage(IMessageSinkMessage message)
        {
            _result ??= message as ITestResultMessage;
            if (message is ITestAssemblyFinished) Result.SetResult(_result);
            return true;
        }

        public TValue GetValue<TValue>(string name) => default!;

        public void SetValue<TValue>(string name, TValue value) => throw new NotSupportedException();
    }
}
