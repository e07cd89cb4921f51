using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>
/// Files, types and methods stay small enough to be read at one sitting. <see cref="CodeSize"/> defines what counts.
/// </summary>
public sealed partial class SizeSpec
{
    private const int MaxFileStatements = 450;
    private const int MaxTypeStatements = 450;
    private const int MaxMethodStatements = 90;
    private const int MaxColumns = 130;

    /// <summary>A shipped facade: its many small methods are public API, so they cannot move to other types.</summary>
    private const string ExemptType = "KvStore.Client.KvClient";

    private static IEnumerable<string> Sources =>
        Repository.FilesUnder("src", ".cs").Concat(Repository.FilesUnder("tests", ".cs"));

    [Fact]
    public void No_file_has_too_many_statements() =>
        Repository.AssertNone(
            from file in CodeSize.All
            where file.Statements > MaxFileStatements
            orderby file.Statements descending
            select $"{file.Path}: {file.Statements} statements",
            $"A file with more than {MaxFileStatements} statements holds more than one thing:");

    /// <summary>All parts of a partial type count together.</summary>
    [Fact]
    public void No_type_of_src_has_too_many_statements() =>
        Repository.AssertNone(
            from file in CodeSize.OfSrc
            from part in file.Types
            group part.Statements by part.Name into type
            where type.Key != ExemptType && type.Sum() > MaxTypeStatements
            orderby type.Sum() descending
            select $"{type.Key}: {type.Sum()} statements in {type.Count()} files",
            $"A type with more than {MaxTypeStatements} statements has more than one responsibility:");

    [Fact]
    public void No_method_has_too_many_statements() =>
        Repository.AssertNone(
            from file in CodeSize.All
            from method in file.Methods
            where method.Statements > MaxMethodStatements
            orderby method.Statements descending
            select $"{file.Path}:{method.Line}: {method.Statements} statements",
            $"A method with more than {MaxMethodStatements} statements does more than one thing:");

    [Theory]
    [InlineData("void M() { /* why */ a = x; b = y; }", 3)]
    [InlineData("void M() { (a, b) = F(); }", 2)]
    [InlineData("int M() => x switch { 1 => 2, 3 => 4, _ => F(y => y > 0 ? 5 : 6) };", 6)]
    public void Sizes_count_what_a_method_does_and_not_how_it_is_written(string method, int statements) =>
        Assert.Equal(statements, Assert.Single(new CodeSize("C.cs", "class C { " + method + " }").Methods).Statements);

    [Fact]
    public void No_line_is_wider_than_a_screen() =>
        Repository.AssertNone(
            from file in Sources
            where !file.StartsWith("tests/Releases/", StringComparison.Ordinal)
            from line in OutsideRawStrings(Repository.Lines(file))
            where line.Item.Length > MaxColumns
            select $"{file}:{line.Index + 1}: {line.Item.Length} columns",
            $"Lines end by column {MaxColumns}:");

    /// <summary>A line break would change the content of a multi-line string.</summary>
    private static IEnumerable<(int Index, string Item)> OutsideRawStrings(string[] lines)
    {
        var isInside = false;
        foreach (var line in lines.Index())
        {
            if (!isInside) yield return line;
            isInside ^= RawStringDelimiter().Count(line.Item) % 2 == 1;
        }
    }

    [GeneratedRegex("\"{3,}")]
    private static partial Regex RawStringDelimiter();
}
