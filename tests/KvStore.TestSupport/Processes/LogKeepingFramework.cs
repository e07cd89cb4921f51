using KvStore.TestSupport.InProcess;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace KvStore.TestSupport.Processes;

/// <summary>Installs the <see cref="LogKeepingBus"/>, because xunit 2 tells neither a test nor a fixture the result.</summary>
public sealed class LogKeepingFramework(IMessageSink messageSink) : NodeLogFramework(messageSink)
{
    protected override IMessageBus Observe(IMessageBus results) => new LogKeepingBus(results);
}
