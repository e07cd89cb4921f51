using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace KvStore.Benchmarks.Journals;

/// <summary>A persistent actor that generates its own load. Each event has 100 bytes, and holds the time of its call.</summary>
internal sealed class EventWriter : ReceivePersistentActor, IWithTimers
{
    public const string Tag = "written";

    private static readonly string[] Tags = [Tag];

    private Load _load = new(0, 0, IsTagged: false);
    private IActorRef _requester = ActorRefs.Nobody;
    private long _until, _written, _recovered;

    public EventWriter(string id)
    {
        PersistenceId = id;
        Recover<byte[]>(_ => _recovered++);
        Command<Load>(load =>
        {
            _load = load;
            _requester = Sender;
            _written = 0;
            _until = Stopwatch.GetTimestamp() + load.Seconds * Stopwatch.Frequency;
            ScheduleNext();
        });
        Command<Next>(_ => Write());
        Command<Fill>(fill =>
        {
            PersistAll(Enumerable.Range(0, fill.Events).Select(_ => NewEvent()), _ => { });
            DeferAsync(Sender, requester => requester.Tell(LastSequenceNr));
        });
        Command<CountRecovered>(_ => Sender.Tell(_recovered));
    }

    public override string PersistenceId { get; }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Returns the time since an event was persisted. All processes of a machine share this clock.</summary>
    public static TimeSpan AgeOf(object payload) => Stopwatch.GetElapsedTime(BitConverter.ToInt64((byte[])payload));

    private static byte[] NewEvent()
    {
        var payload = new byte[100];
        Random.Shared.NextBytes(payload);
        BitConverter.TryWriteBytes(payload, Stopwatch.GetTimestamp());
        return payload;
    }

    private void ScheduleNext()
    {
        if (Stopwatch.GetTimestamp() >= _until) _requester.Tell(_written);
        else if (_load.PauseMilliseconds == 0) Write();
        else
            Timers.StartSingleTimer(
                nameof(Next), new Next(), TimeSpan.FromMilliseconds(1 + Random.Shared.Next(2 * _load.PauseMilliseconds)));
    }

    private void Write() => Persist<object>(_load.IsTagged ? new Tagged(NewEvent(), Tags) : NewEvent(), _ =>
    {
        _written++;
        ScheduleNext();
    });

    /// <summary>Persists one event at a time, with a random pause of this mean. The reply is the number of events.</summary>
    public sealed record Load(int Seconds, int PauseMilliseconds, bool IsTagged);

    /// <summary>Persists untagged events atomically. The reply is the last sequence number.</summary>
    public sealed record Fill(int Events);

    public sealed record CountRecovered;

    private sealed record Next;
}
