using KvStore.Redis.Commands.Keys;

namespace KvStore.Redis.Commands;

/// <summary>
/// What a command has done besides producing its reply. The node passes it on once the change is acknowledged. One owner; not
/// thread-safe.
/// </summary>
internal sealed class CommandEffects
{
    /// <summary>
    /// The commands that changed a key, in order; empty unless <see cref="CommandContext.RecordsChanges"/> is set. Transactions,
    /// scripts and commands such as MSET appear as the commands that they ran.
    /// </summary>
    public List<ExecutedCommand> Commands { get; } = [];

    /// <summary>The messages that scripts have published, in order.</summary>
    public List<ScriptMessage> Messages { get; } = [];

    public void Publish(ScriptMessage message) => Messages.Add(message);

    internal void Append(CommandEffects later)
    {
        Commands.AddRange(later.Commands);
        Messages.AddRange(later.Messages);
    }
}

/// <summary>A command and the keys that it changed.</summary>
internal sealed record ExecutedCommand(Invocation Invocation, Reply Reply, IReadOnlyList<KeyTransition> Keys)
{
    public IReadOnlyList<KeyEvent> Events { get; init; } = [];
}

/// <summary>
/// A key's value before and after a command. The members of a large object can be read only during the batch, so later readers
/// may use only their count.
/// </summary>
internal readonly record struct KeyTransition(ReadOnlyMemory<byte> Key, KeyValue Before, KeyValue After);

/// <summary>A message that a script has sent with PUBLISH or SPUBLISH.</summary>
internal readonly record struct ScriptMessage(ReadOnlyMemory<byte> Channel, ReadOnlyMemory<byte> Payload, bool IsSharded);
