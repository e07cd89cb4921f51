using System.Text;
using KvStore.Commands.Codecs;

namespace KvStore.Commands;

/// <summary>The answers of several commands that travel as one. One owner; not thread-safe.</summary>
internal sealed class GatheredAnswers
{
    public static readonly Answer.Error TooLarge = new(
        "ERR", $"the answers together have more than {CommandLimits.MaxTogether} bytes; nothing was changed. Ask for less at a time.");

    public const int MostItems = CommandLimits.MaxTogether / ItemSize;

    /// <summary>What an answer takes besides its bytes, at the most.</summary>
    private const int ItemSize = 16;

    private readonly List<Answer> _answers = [];
    private long _bytes;

    public IReadOnlyList<Answer> All => _answers;

    /// <summary>False when they are too large with this one.</summary>
    public bool TryAdd(Answer answer)
    {
        _answers.Add(answer);
        return (_bytes += SizeOf(answer)) <= CommandLimits.MaxTogether;
    }

    private static long SizeOf(Answer answer) => ItemSize + answer switch
    {
        Answer.Bytes bytes => bytes.Value.Length,
        Answer.Status status => Encoding.UTF8.GetByteCount(status.Word),
        Answer.Error error => Encoding.UTF8.GetByteCount(error.Code) + Encoding.UTF8.GetByteCount(error.Text),
        Answer.List list => list.Items.Sum(SizeOf),
        Answer.Map map => map.Entries.Sum(entry => entry.Key.Length + SizeOf(entry.Value)),
        Answer.Marked marked => SizeOf(marked.Plain),
        _ => 0,
    };
}
