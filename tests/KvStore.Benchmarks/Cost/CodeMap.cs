using System.Text;
using System.Text.RegularExpressions;

namespace KvStore.Benchmarks.Cost;

/// <summary>
/// Names the code at an address of a running node: a managed method from the runtime's jitdump file, or else the mapped file.
/// Unlike the perf map, the jitdump file also lists precompiled methods.
/// </summary>
internal sealed partial class CodeMap
{
    private readonly Code[] _methods, _files;
    private readonly long[] _methodStarts;

    public CodeMap(RealNode node)
    {
        _methods = [.. MethodsIn(File.ReadAllBytes(Path.Combine(node.Folder, $"jit-{node.Pid}.dump"))).OrderBy(m => m.Start)];
        _methodStarts = Array.ConvertAll(_methods, method => method.Start);
        _files =
        [
            .. from Match line in MappedCode().Matches(File.ReadAllText($"/proc/{node.Pid}/maps"))
               select new Code(
                   Convert.ToInt64(line.Groups[1].Value, 16), Convert.ToInt64(line.Groups[2].Value, 16), line.Groups[3].Value),
        ];
    }

    /// <param name="method">The type and the name, as in <c>Type.Method</c>.</param>
    public long AddressOf(string method) =>
        Array.Find(_methods, code => code.Name == method)?.Start ?? throw new IOException($"A node has not compiled {method}.");

    public string NameAt(long address)
    {
        var index = Array.BinarySearch(_methodStarts, address);
        if (index < 0) index = ~index - 1;
        return index >= 0 && address < _methods[index].End
            ? _methods[index].Name
            : Array.Find(_files, file => file.Start <= address && address < file.End)?.Name ?? "stubs";
    }

    /// <summary>Reads the JIT_CODE_LOAD records. The last one may be incomplete.</summary>
    private static IEnumerable<Code> MethodsIn(byte[] dump)
    {
        const int HeaderLengthAt = 8, LengthAt = 4, AddressAt = 32, SizeAt = 40, NameAt = 56;
        for (int at = BitConverter.ToInt32(dump, HeaderLengthAt), end; at + NameAt < dump.Length; at = end)
        {
            end = at + BitConverter.ToInt32(dump, at + LengthAt);
            if (end > dump.Length) break;
            var start = BitConverter.ToInt64(dump, at + AddressAt);
            var signature = Encoding.UTF8.GetString(dump, at + NameAt, dump.AsSpan(at + NameAt).IndexOf((byte)0));
            yield return new Code(start, start + BitConverter.ToInt64(dump, at + SizeAt), Shorten(signature));
        }
    }

    private static string Shorten(string signature) => TypeAndMethod().Match(signature) is { Success: true } match
        ? $"{Qualifiers().Replace(match.Groups[1].Value, "")}.{match.Groups[2].Value}"
        : "stubs";

    [GeneratedRegex(@" (\S+)::([^(]+)\(")]
    private static partial Regex TypeAndMethod();

    /// <summary>Matches namespaces, and the number of a type's parameters.</summary>
    [GeneratedRegex(@"\w+\.|`\d+")]
    private static partial Regex Qualifiers();

    [GeneratedRegex(@"^(\w+)-(\w+) ..x.*/(.+)$", RegexOptions.Multiline)]
    private static partial Regex MappedCode();

    private sealed record Code(long Start, long End, string Name);
}
