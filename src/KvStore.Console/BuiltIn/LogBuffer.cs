using Akka.Actor;
using Akka.Event;

namespace Petabridge.Cmd.BuiltIn;

/// <summary>
/// Keeps the most recent log entries for the console, bounded in number and length. Entries that the process filters out are not
/// kept. Its creator subscribes it to the event stream.
/// </summary>
internal sealed class LogBuffer : ReceiveActor
{
    public const string Name = "kv-console-log";
    public const int MaxEntries = 500;
    private const int MaxLength = 4_096;
    private readonly Queue<Entry> _entries = [];

    public LogBuffer()
    {
        Receive<LogEvent>(entry =>
        {
            if (_entries.Count == MaxEntries) _entries.Dequeue();
            _entries.Enqueue(EntryOf(entry));
        }, entry => Context.System.Settings.LogFilter.ShouldTryKeepMessage(entry, out _));
        Receive<GetEntries>(
            asked => Sender.Tell(new Entries([.. _entries.Where(entry => entry.Level >= asked.Level).TakeLast(asked.Count)])));
    }

    public static Entry EntryOf(LogEvent entry)
    {
        var text = entry.ToString();
        return new Entry(entry.LogLevel(), text.Length <= MaxLength ? text : $"{text[..MaxLength]}...");
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>Requests the most recent entries. The reply is <see cref="Entries"/>.</summary>
    public sealed record GetEntries(int Count, LogLevel Level) : INoSerializationVerificationNeeded;

    /// <summary>Log entries, oldest first.</summary>
    public sealed record Entries(IReadOnlyList<Entry> Values);

    public sealed record Entry(LogLevel Level, string Text);
}
