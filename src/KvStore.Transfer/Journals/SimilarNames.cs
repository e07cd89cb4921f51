using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Transfer.Journals;

/// <summary>
/// Finds names that a journal keeps apart, and that the default collations of MySQL or SQL Server treat as one. They differ only
/// in case, in Latin accents or in trailing spaces. It sorts in temporary files. Not thread-safe.
/// </summary>
internal sealed class SimilarNames : IDisposable
{
    private const int MaxSpellings = 1024, MaxRemembered = 16_384;
    private const long NoEvent = 0;

    private const string Accented = "ÀÁÂÃÄÅĀĂĄÇĆČĎÈÉÊËĒĖĘĚĞÌÍÎÏĪİŁÑŃŇÒÓÔÕÖØŌŐŘŚŞŠŢŤÙÚÛÜŪŮŰÝŸŹŻŽ";
    private const string Unaccented = "AAAAAAAAACCCDEEEEEEEEGIIIIIILNNNOOOOOOOORSSSTTUUUUUUUYYZZZ";

    private readonly SortedRecords<long> _names = new();
    private readonly HashSet<Key> _remembered = [];

    /// <summary>Adds a tag, or the id in a row that is no event.</summary>
    public void Add(Key name)
    {
        if (_remembered.Count == MaxRemembered) _remembered.Clear();
        var isNew = _remembered.Add(name);
        if (isNew) AddEvent(name, NoEvent);
    }

    public void AddEvent(Key id, long sequenceNr)
    {
        var folded = Fold(SqlValues.TextOf(id));
        byte[] order = [.. RowKeys.BigEndian((ulong)folded.Length), .. folded, .. RowKeys.BigEndian((ulong)sequenceNr)];
        _names.Add(order, id, sequenceNr, folded);
    }

    /// <summary>
    /// Returns two spellings of each name that the database may have treated as one. If all spellings have an event with the same
    /// sequence number, it has not, because its unique index would have refused that.
    /// </summary>
    public IEnumerable<(Key One, Key Other)> Find()
    {
        var group = new Spellings(ReadOnlyMemory<byte>.Empty);
        foreach (var (name, sequenceNr, folded) in _names.Read())
        {
            if (!folded.Span.SequenceEqual(group.Folded.Span))
            {
                if (group.MayBeOneName) yield return group.Example;
                group = new Spellings(folded);
            }
            group.Add(name, sequenceNr);
        }
        if (group.MayBeOneName) yield return group.Example;
    }

    public void Dispose() => _names.Dispose();

    private static byte[] Fold(string name)
    {
        var upper = name.TrimEnd(' ').ToUpperInvariant();
        return Encoding.UTF8.GetBytes(Ascii.IsValid(upper) ? upper : string.Concat(upper.Select(WithoutAccent)));
    }

    private static char WithoutAccent(char letter)
    {
        var place = Accented.IndexOf(letter, StringComparison.Ordinal);
        return place < 0 ? letter : Unaccented[place];
    }

    /// <summary>The spellings of one name, which arrive in the order of their sequence numbers.</summary>
    private sealed class Spellings(ReadOnlyMemory<byte> folded)
    {
        private readonly HashSet<Key> _all = [], _ofSequenceNr = [];
        private long _sequenceNr;
        private int _mostOfOneSequenceNr = 1;

        public ReadOnlyMemory<byte> Folded => folded;

        public bool MayBeOneName => _all.Count > _mostOfOneSequenceNr;

        public (Key One, Key Other) Example => (_all.Min(), _all.Max());

        public void Add(Key name, long sequenceNr)
        {
            if (_all.Count > MaxSpellings) return;
            _all.Add(name);
            if (sequenceNr == NoEvent) return;
            if (sequenceNr != _sequenceNr) _ofSequenceNr.Clear();
            _sequenceNr = sequenceNr;
            _ofSequenceNr.Add(name);
            _mostOfOneSequenceNr = Math.Max(_mostOfOneSequenceNr, _ofSequenceNr.Count);
        }
    }
}
