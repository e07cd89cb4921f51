namespace KvStore.Core.Changes;

/// <summary>Consecutive entries of one node's change list.</summary>
/// <param name="Entries">Encoded <see cref="ChangeEntry"/> values.</param>
/// <param name="Through">The last record that the page covers.</param>
/// <param name="HasGap">Whether entries between the reader's cursor and that record were trimmed or damaged.</param>
/// <param name="IsAtEnd">Whether the list has no later record.</param>
internal sealed record ListPage(ReadOnlyMemory<byte> Entries, RecordNumber Through, bool HasGap, bool IsAtEnd)
{
    /// <summary>A page ends with the record that reaches this size.</summary>
    public const int UsualBytes = 32 << 10;

    /// <summary>Returns the page that moves a cursor to the end of its list.</summary>
    public static ListPage AtEnd(RecordNumber end, bool hasGap = false) => new(default, end, hasGap, IsAtEnd: true);
}
