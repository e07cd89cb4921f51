using System.Text;
using KvStore.Core.Binary;

namespace KvStore.DynamoDb.Tables;

/// <summary>Texts and lists in the tables' formats.</summary>
internal static class FieldCodec
{
    public delegate T Parser<out T>(ref FieldReader reader);

    public static void Text(this FieldBuffer fields, string text) => fields.Bytes(Encoding.UTF8.GetBytes(text));

    public static string Text(this ref FieldReader reader) => Encoding.UTF8.GetString(reader.Bytes().Span);

    public static void List<T>(this FieldBuffer fields, IReadOnlyList<T> list, Action<FieldBuffer, T> write)
    {
        fields.Count(list.Count);
        foreach (var element in list) write(fields, element);
    }

    public static T[] List<T>(this ref FieldReader reader, Parser<T> read)
    {
        var list = new T[reader.Items()];
        for (var i = 0; i < list.Length; i++) list[i] = read(ref reader);
        return list;
    }
}
