using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Changes;

/// <summary>A reader's place in one node's change list.</summary>
/// <param name="Node">The node.</param>
/// <param name="After">The last record whose keys are all delivered. Null until the node first answers.</param>
internal readonly record struct ListCursor(NodeId Node, RecordNumber? After)
{
    /// <summary>The end of the page whose keys are being delivered; null between pages.</summary>
    public RecordNumber? Through { get; init; }

    /// <summary>Whether the reader has passed a gap, for which the other lists have not made up yet.</summary>
    public bool IsLost { get; init; }

    /// <summary>Whether the list must be read to its end before the gaps of any list are forgotten.</summary>
    public bool IsOwed { get; init; }

    /// <summary>Whether the node is leaving, has handed over its data, and its list has been read to the end.</summary>
    public bool IsClosed { get; init; }

    public static ListCursor Read(ref FieldReader reader) => new(reader.Node(), ReadNumber(ref reader))
    {
        Through = ReadNumber(ref reader),
        IsLost = reader.Flag(),
        IsOwed = reader.Flag(),
        IsClosed = reader.Flag(),
    };

    public void Write(FieldBuffer fields)
    {
        fields.Node(Node);
        WriteNumber(fields, After);
        WriteNumber(fields, Through);
        fields.Flag(IsLost);
        fields.Flag(IsOwed);
        fields.Flag(IsClosed);
    }

    private static RecordNumber? ReadNumber(ref FieldReader reader) => reader.Flag() ? RecordNumber.Read(ref reader) : null;

    private static void WriteNumber(FieldBuffer fields, RecordNumber? number)
    {
        fields.Flag(number is not null);
        number?.Write(fields);
    }
}
