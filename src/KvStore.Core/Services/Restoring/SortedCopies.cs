using KvStore.Core.Identity;

namespace KvStore.Core.Restoring;

/// <summary>Walks through several copies of a partition in the order of their keys.</summary>
internal static class SortedCopies
{
    /// <summary>Enumerates each key with its record in each copy, or null. The array is valid until the next key.</summary>
    public static IEnumerable<(Key Key, T?[] Held)> Align<T>(IEnumerable<IEnumerable<(Key Key, T Held)>> sorted)
        where T : class
    {
        var cursors = sorted.Select(records => records.GetEnumerator()).ToArray();
        var next = new PriorityQueue<int, Key>();
        var held = new T?[cursors.Length];
        try
        {
            for (var i = 0; i < cursors.Length; i++) Advance(i);
            while (next.TryPeek(out _, out var key))
            {
                Array.Clear(held);
                while (next.TryPeek(out var i, out var other) && other == key)
                {
                    held[i] = cursors[i].Current.Held;
                    Advance(next.Dequeue());
                }
                yield return (key, held);
            }
        }
        finally
        {
            foreach (var cursor in cursors) cursor.Dispose();
        }

        void Advance(int i)
        {
            if (cursors[i].MoveNext()) next.Enqueue(i, cursors[i].Current.Key);
        }
    }
}
