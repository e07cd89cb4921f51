using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>A command that its leader has received and parsed. Immutable.</summary>
internal sealed class ReceivedCommand(Command command, Invocation invocation, BucketKey[] keys, TimeSpan deadline)
{
    private static readonly Reply.Error TooLate = new(
        "TRYAGAIN", "the command timed out behind earlier commands; nothing was changed, try again");

    public Command Command => command;

    /// <summary>The command's distinct keys. The first is the key by which it was routed.</summary>
    public BucketKey[] Keys => keys;

    /// <summary>Parses the request, or returns the reason why it is rejected.</summary>
    public static bool TryRead(
        ClientProtocol.RunCommand request, TimeSpan now, [NotNullWhen(true)] out ReceivedCommand? received,
        [NotNullWhen(false)] out string? error)
    {
        (received, error) = (null, null);
        if (!InvocationCodec.TryRead(request.Invocation, out var invocation)) error = "The command is damaged. Nothing was done.";
        else if (!CommandTable.TryParse(invocation, out var command, out var parseError)) error = parseError.Text;
        else if (KeysOf(command, invocation, request.Key) is { } keys)
            received = new ReceivedCommand(command, invocation, keys, now + request.Budget);
        else error = $"{invocation.Name} has too many keys, or a key is empty or too long. Nothing was done.";
        return received is not null;
    }

    /// <summary>Runs the command and returns its encoded reply.</summary>
    /// <param name="values">
    /// The value of each of <see cref="Keys"/>. On return, the new value, or null if it is unchanged.
    /// </param>
    /// <param name="at">The command's other inputs, such as the time.</param>
    public ReadOnlyMemory<byte> Run(Span<KeyValue?> values, CommandContext at)
    {
        var bytes = new ArrayBufferWriter<byte>(32);
        ReplyCodec.Write(bytes, command is KeyCommand one ? Run(one, ref values[0], at) : RunTogether(values, at));
        return bytes.WrittenMemory;
    }

    private static Reply Run(KeyCommand one, ref KeyValue? values, CommandContext at)
    {
        var decision = one.Run(values!.Value, at);
        values = decision.Change?.After(values.Value);
        return decision.Answer;
    }

    private Reply RunTogether(Span<KeyValue?> values, CommandContext at)
    {
        // Each script has a time limit, but a batch may contain thousands of scripts, so check the deadline before each.
        var isLate = at.Clock?.Invoke() >= deadline;
        var all = new KeyValues();
        for (var i = 0; i < keys.Length; i++) all.Add(keys[i].Key.Memory, values[i]!.Value);
        var answer = isLate ? TooLate : all.Run(command, invocation, at with { Database = Databases.NumberOf(keys[0].Bucket) });
        for (var i = 0; i < keys.Length; i++) values[i] = all.ChangeOf(keys[i].Key.Memory);
        return answer;
    }

    private static BucketKey[]? KeysOf(Command command, Invocation invocation, BucketKey first)
    {
        if (command is KeyCommand) return [first];
        var keys = new List<BucketKey>();
        foreach (var name in command.KeysIn(invocation).Prepend(first.Key.Memory).Distinct(BytesComparer.Instance))
        {
            if (keys.Count == CommandBatch.MaxKeys || !Key.TryCreate(name, out var key, out _)) return null;
            keys.Add(first with { Key = key });
        }
        return [.. keys];
    }
}
