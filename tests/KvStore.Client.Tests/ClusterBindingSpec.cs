using KvStore.Client.Connection;
using KvStore.Core.Identity;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Tests;

public sealed class ClusterBindingSpec
{
    [Fact]
    public void A_client_stays_with_its_first_cluster_and_warns_once_of_another()
    {
        var log = new Recorder();
        var binding = new ClusterBinding(log);
        var own = new ClusterId(1, 1);
        var other = new ClusterId(2, 2);

        Assert.Equal([true, false, false, true], new[] { own, other, other, own }.Select(binding.Admits).ToList());
        Assert.StartsWith($"A contact point belongs to cluster {other}", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    private sealed class Recorder : ILogger
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));
    }
}
