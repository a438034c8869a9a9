domain: meet.example.org
