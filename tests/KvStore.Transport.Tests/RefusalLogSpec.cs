using Akka.Event;

namespace KvStore.Transport.Tests;

/// <summary>Tests the content and rate of log lines about refusals.</summary>
public sealed class RefusalLogSpec
{
    private readonly CountedLog _log = new();
    private TimeSpan _now = TimeSpan.FromDays(1);

    [Fact]
    public void The_same_refusal_of_one_host_is_logged_once_in_ten_minutes()
    {
        var refusals = new RefusalLog(_log, () => _now);
        for (var i = 0; i < 3; i++) refusals.Say("10.0.0.7", "expired", "Refused.");
        Assert.Equal(1, _log.Lines);
        refusals.Say("10.0.0.7", "strange", "Refused.");
        refusals.Say("10.0.0.8", "expired", "Refused.");
        Assert.Equal(3, _log.Lines);
        _now += TimeSpan.FromMinutes(10);
        refusals.Say("10.0.0.7", "expired", "Refused.");
        Assert.Equal(4, _log.Lines);
    }

    [Fact]
    public void A_peer_that_comes_with_ever_new_reasons_does_not_fill_the_log()
    {
        var refusals = new RefusalLog(_log, () => _now);
        for (var i = 0; i < 10_000; i++) refusals.Say("10.0.0.7", $"{i}", "Refused.");
        Assert.Equal(256, _log.Lines);
        _now += TimeSpan.FromMinutes(10);
        refusals.Say("10.0.0.7", "another", "Refused.");
        Assert.Equal(257, _log.Lines);
    }

    private sealed class CountedLog() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public int Lines { get; private set; }

        public override bool IsDebugEnabled => true;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => Lines++;
    }
}
