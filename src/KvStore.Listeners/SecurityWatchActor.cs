using System.Globalization;
using Akka.Actor;
using Akka.Event;
using KvStore.Ports.Settings;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Listeners;

/// <summary>
/// Logs security warnings at startup, then repeats them: every minute for unprotected ports, and every day for a certificate or
/// issuer that is about to expire. It changes nothing.
/// </summary>
internal sealed class SecurityWatchActor : ReceiveActor
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>The period before a certificate's expiry in which warnings are logged.</summary>
    private static readonly TimeSpan Notice = TimeSpan.FromDays(30);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ListenerSettings _listeners;
    private readonly Func<TlsSettings?> _tls;
    private readonly List<ICancelable> _reminders = [];

    public SecurityWatchActor(ListenerSettings listeners, Func<TlsSettings?> tls)
    {
        _listeners = listeners;
        _tls = tls;
        Receive<LogExposed>(_ => OnLogExposed());
        Receive<LookAtTime>(_ => OnLookAtTime());
    }

    public static Props Props(ListenerSettings listeners, Func<TlsSettings?> tls) =>
        Akka.Actor.Props.Create(() => new SecurityWatchActor(listeners, tls));

    protected override void PreStart()
    {
        foreach (var warning in _tls()?.Warnings ?? []) _log.Warning("{0}", warning);
        if (_listeners.Exposed.Count > 0) NowAndEvery(Minute, LogExposed.Instance);
        if (_tls() is not null) NowAndEvery(Day, LookAtTime.Instance);
    }

    protected override void PostStop() => _reminders.ForEach(reminder => reminder.Cancel());

    private void NowAndEvery(TimeSpan interval, object message)
    {
        _reminders.Add(Context.System.Scheduler.ScheduleTellRepeatedlyCancelable(interval, interval, Self, message, Self));
        Self.Tell(message);
    }

    private void OnLogExposed()
    {
        foreach (var listener in _listeners.Exposed)
            _log.Warning(
                "A port is open outside this machine without protection ({0}): {1}. "
                + "Anyone who reaches it can read and write everything.",
                SettingNames.Reword(Context.System, "kv-store.listeners.insecure = on"),
                SettingNames.Reword(Context.System, listener));
    }

    private void OnLookAtTime()
    {
        var certificate = _tls()!.FirstToExpire();
        var end = certificate.NotAfter;
        var left = end - Context.System.Scheduler.Now.LocalDateTime;
        if (left < TimeSpan.Zero)
            _log.Error(
                "The certificate {0} expired at {1}, and other nodes refuse this one. Replace its files.",
                certificate.Subject, end.ToString("u", CultureInfo.InvariantCulture));
        else if (left < Notice)
            _log.Warning(
                "The certificate {0} expires at {1}. Other nodes refuse this one after that. Replace its files.",
                certificate.Subject, end.ToString("u", CultureInfo.InvariantCulture));
    }

    private sealed class LogExposed : ILocalMessage
    {
        public static readonly LogExposed Instance = new();
    }

    private sealed class LookAtTime : ILocalMessage
    {
        public static readonly LookAtTime Instance = new();
    }
}
