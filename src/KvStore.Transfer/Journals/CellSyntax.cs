namespace KvStore.Transfer.Journals;

/// <summary>How a database's tool has written the special characters of a cell.</summary>
internal enum CellSyntax
{
    /// <summary>In quotes, as in CSV. A backslash is an ordinary character.</summary>
    Quoted,

    /// <summary>With backslashes, as by <c>mysql --batch</c> and PostgreSQL's COPY. A quote is an ordinary character.</summary>
    Escaped,

    /// <summary>Unchanged, as by <c>mysql --raw</c> and bcp.</summary>
    Plain,
}
